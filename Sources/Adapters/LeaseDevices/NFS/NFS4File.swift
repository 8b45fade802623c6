/// The file with the slots, through NFS version 4.0 (RFC 7530) or later (RFC 8881). It opens nothing, and uses the anonymous state.
final class NFS4File: SlotFile {
    private enum Operation: UInt32 {
        case getAttributes = 9
        case getHandle = 10
        case lookUp = 15
        case putHandle = 22
        case putRootHandle = 24
        case read = 25
        case write = 38
        case exchangeID = 42
        case createSession = 43
        case sequence = 53
    }

    private static let anonymousState = [UInt8](repeating: 0, count: 16)
    private static let fileNumberAttribute: UInt32 = 1 << 20
    private static let fileSync: UInt32 = 2
    private static let sequenceResultSize = 36

    private let connection: RPCConnection
    private let minorVersion: UInt32
    private var session: [UInt8]?
    private var sequence: UInt32 = 0
    /// Nil for the root of the server.
    private var handle: [UInt8]?

    /// - Parameters:
    ///   - client: a name that no other client has.
    ///   - attempt: differs in each call. The server then drops the session of the former attempt.
    init(_ address: NFSAddress, client: String, attempt: UInt64) throws(SlotFault) {
        minorVersion = if case .four(let minor) = address.version { minor } else { 0 }
        connection = try RPCConnection(host: address.host, port: address.port, program: 100_003, version: 4)
        if minorVersion > 0 { session = try createSession(client: client, attempt: attempt) }
        for name in address.export.split(separator: "/").map(String.init) + address.names {
            var reply = try perform(.lookUp, count: 2) {
                $0.add(text: name)
                $0.add(Operation.getHandle.rawValue)
            }
            try reply.expect(Operation.getHandle.rawValue, 0)
            handle = try reply.opaque()
        }
    }

    func number() throws(SlotFault) -> UInt64 {
        var reply = try perform(.getAttributes) { $0.add(1, Self.fileNumberAttribute) }
        let bitmapWords = try reply.word()
        try reply.skip(4 * Int(bitmapWords))
        try reply.expect(8)
        return try reply.long()
    }

    func read(_ count: Int, at offset: Int) throws(SlotFault) -> [UInt8] {
        var reply = try perform(.read) {
            $0.add(fixed: Self.anonymousState)
            $0.add(long: UInt64(offset))
            $0.add(UInt32(count))
        }
        // The flag for the end of the file.
        try reply.skip(4)
        try reply.expect(UInt32(count))
        return try reply.fixed(count)
    }

    func write(_ block: [UInt8], at offset: Int) throws(SlotFault) {
        var reply = try perform(.write) {
            $0.add(fixed: Self.anonymousState)
            $0.add(long: UInt64(offset))
            $0.add(Self.fileSync)
            $0.add(opaque: block)
        }
        try reply.expect(UInt32(block.count), Self.fileSync)
    }

    private func createSession(client: String, attempt: UInt64) throws(SlotFault) -> [UInt8] {
        var reply = try compound(count: 1) {
            $0.add(Operation.exchangeID.rawValue)
            $0.add(long: attempt)
            $0.add(text: client)
            // No flags, no protection of the state, and no name of the implementation.
            $0.add(0, 0, 0)
        }
        try reply.expect(Operation.exchangeID.rawValue, 0)
        let clientAndSequence = try reply.fixed(12)
        reply = try compound(count: 1) {
            $0.add(Operation.createSession.rawValue)
            $0.add(fixed: clientAndSequence)
            $0.add(0)
            // Both channels: no padding, the sizes of a request, a reply and a cached reply, 8 operations, 1 request, no RDMA.
            for _ in 0..<2 { $0.add(0, 16_384, 16_384, 4_096, 8, 1, 0) }
            // The program for callbacks, with AUTH_NONE.
            $0.add(0x4000_0000, 1, 0)
        }
        try reply.expect(Operation.createSession.rawValue, 0)
        return try reply.fixed(16)
    }

    /// Performs an operation on `handle`, and returns its result.
    ///
    /// - Parameter count: the number of operations, if the arguments end with further ones.
    private func perform(_ operation: Operation, count: UInt32 = 1, _ addArguments: (inout XDRWriter) -> Void) throws(SlotFault)
        -> XDRReader
    {
        let put = handle == nil ? Operation.putRootHandle : .putHandle
        sequence += 1
        var reply = try compound(count: count + (session == nil ? 1 : 2)) {
            if let session {
                $0.add(Operation.sequence.rawValue)
                $0.add(fixed: session)
                $0.add(sequence, 0, 0, 0)
            }
            $0.add(put.rawValue)
            if let handle { $0.add(opaque: handle) }
            $0.add(operation.rawValue)
            addArguments(&$0)
        }
        if session != nil {
            try reply.expect(Operation.sequence.rawValue, 0)
            try reply.skip(Self.sequenceResultSize)
        }
        try reply.expect(put.rawValue, 0, operation.rawValue, 0)
        return reply
    }

    private func compound(count: UInt32, _ addOperations: (inout XDRWriter) -> Void) throws(SlotFault) -> XDRReader {
        var reply = try connection.call(1) {
            $0.add(text: "")
            $0.add(minorVersion, count)
            addOperations(&$0)
        }
        try reply.expectSuccess()
        _ = try reply.opaque()
        try reply.expect(count)
        return reply
    }
}
