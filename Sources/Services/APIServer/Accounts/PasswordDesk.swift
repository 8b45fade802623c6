import APIDocuments
import NIOConcurrencyHelpers
import OpenSSLTransport
import PoolModel
import PoolRequests

/// Computes the hashes of passwords, one at a time, and never on the agent's event loop.
///
/// One hash needs 32 MiB of memory and keeps a processor busy for a tenth of a second. Several at once would slow down everything else on
/// the server, and anybody can ask for one without an account.
actor PasswordDesk {
    /// The requests that wait for their hash, with the present one.
    private nonisolated let waiting = NIOLockedValueBox(0)

    /// Stands for the password of accounts that have none or do not exist. Nothing has this hash.
    private static let decoy = PasswordRecord(
        salt: Cryptography.randomBytes(PasswordRecord.saltBytes), hash: [UInt8](repeating: 0, count: PasswordRecord.hashBytes),
        cost: .standard)

    /// Whether a password is the one of this record. Without a record the answer takes the same time.
    ///
    /// - Throws: a refusal if too many requests wait already.
    nonisolated func isRight(_ password: String, for record: PasswordRecord?) async throws(APIRefusal) -> Bool {
        guard let compared = record ?? Self.decoy else { return false }
        let cost = Scrypt(costLog2: compared.costLog2, blockSize: compared.blockSize, parallelism: compared.parallelism)
        let hash = try await hash(password, salt: compared.salt, cost: cost)
        return record != nil && Cryptography.areEqual(hash ?? [], compared.hash)
    }

    /// Makes the record of a new password, with a random salt.
    ///
    /// - Throws: a refusal if the password is too short, too long or too common, or if too many requests wait already.
    nonisolated func record(of password: String) async throws(APIRefusal) -> PasswordRecord {
        guard PasswordRule.accepts(password) else { throw Self.badLength(of: password) }
        guard !PasswordRule.isCommon(password) else {
            throw APIRefusal(
                .badRequest, cause: "The password is among the first ones that an attacker tries.",
                remedy: "Choose another one, such as four random words.")
        }
        let salt = Cryptography.randomBytes(PasswordRecord.saltBytes)
        guard let hash = try await hash(password, salt: salt, cost: .standard),
            let record = PasswordRecord(salt: salt, hash: hash, cost: .standard)
        else { throw Self.noMemory }
        return record
    }

    /// Returns the bytes that stand for a password in the digest of a request. A repeated request gets the same ones, and they are as
    /// costly to guess from as a stored hash. Empty without an idempotency key, because the request has no digest then.
    nonisolated func substitute(for password: String, in request: APIRequest) async throws(APIRefusal) -> [UInt8] {
        guard let key = try request.clientKey() else { return [] }
        let salt = Array(SHA256Digest(of: Array("\(key)\n\(request.path)".utf8)).bytes.prefix(PasswordRecord.saltBytes))
        guard let hash = try await hash(password, salt: salt, cost: .standard) else { throw Self.noMemory }
        return hash
    }

    private static let noMemory = APIRefusal(
        .internalError, cause: "This server does not have enough free memory to process a password.",
        remedy: "Try again later. If the error repeats, ask an administrator to check the server's memory.")

    private static func badLength(of password: String) -> APIRefusal {
        let length = PasswordRule.length
        return APIRefusal(
            .badRequest, cause: "The password is too \(password.unicodeScalars.count < length.lowerBound ? "short" : "long").",
            remedy: "Choose a password of \(length.lowerBound) to \(length.upperBound) characters.")
    }

    /// Computes a hash when it is this request's turn.
    private nonisolated func hash(_ password: String, salt: [UInt8], cost: Scrypt) async throws(APIRefusal) -> [UInt8]? {
        let isAdmitted = waiting.withLockedValue { count in
            guard count < APILimits.waitingPasswords else { return false }
            count += 1
            return true
        }
        guard isAdmitted else { throw .tooMany("This server is busy checking other passwords.", wait: .seconds(2)) }
        defer { waiting.withLockedValue { $0 -= 1 } }
        return await compute(Self.bytes(of: password), salt, cost)
    }

    private func compute(_ password: [UInt8], _ salt: [UInt8], _ cost: Scrypt) -> [UInt8]? {
        cost.hash(password, salt: salt, byteCount: PasswordRecord.hashBytes)
    }

    /// Systems write a letter with an accent as one character or as two. Both must give the same hash.
    private static func bytes(of password: String) -> [UInt8] {
        var bytes: [UInt8] = []
        // The standard library has no other name for Unicode's form NFC, and Foundation's function would link ICU.
        password._withNFCCodeUnits { bytes.append($0) }
        return bytes
    }
}

extension PasswordRecord {
    fileprivate init?(salt: [UInt8], hash: [UInt8], cost: Scrypt) {
        self.init(salt: salt, hash: hash, costLog2: cost.costLog2, blockSize: cost.blockSize, parallelism: cost.parallelism)
    }
}

/// Delays the guesses of passwords.
///
/// The guesses of one address are limited more strictly than those for one name. So a single client cannot lock somebody else out.
final class LoginRateLimiter: Sendable {
    private struct Counts: Sendable {
        var ofAddress = TokenBuckets<ClientAddress>(
            interval: APILimits.guessPauseOfAddress, burst: APILimits.guessesOfAddress, capacity: APILimits.addresses)
        var ofName = TokenBuckets<String>(
            interval: APILimits.guessPauseOfName, burst: APILimits.guessesOfName, capacity: APILimits.addresses)
    }

    private let counts = NIOLockedValueBox(Counts())

    /// Counts a login as a wrong guess until it succeeds. So many simultaneous guesses are limited too.
    ///
    /// - Returns: the time until the next guess is allowed; nil if this one is.
    func begin(_ name: String, from address: ClientAddress, at now: MonotonicInstant) -> Duration? {
        counts.withLockedValue { counts in
            if let wait = counts.ofAddress.take(address, at: now) { return wait }
            guard let wait = counts.ofName.take(name, at: now) else { return nil }
            counts.ofAddress.giveBack(address)
            return wait
        }
    }

    /// Forgets the guess, because the password was right or was not checked.
    func forget(_ name: String, from address: ClientAddress) {
        counts.withLockedValue { counts in
            counts.ofAddress.giveBack(address)
            counts.ofName.giveBack(name)
        }
    }
}
