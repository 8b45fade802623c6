import Foundation
import Glibc
import OpenSSLTransport
import PoolModel
import Testing

@testable import VolumeStorage

/// A web server on a free port. It closes each connection after its answer.
final class SmallWebServer: Sendable {
    private let listener: Int32
    let port: UInt16
    var address: String { "http://127.0.0.1:\(port)" }

    /// - Parameter answers: whole answers, by the path of the request.
    init(_ answers: [String: String]) throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isReady = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, length) == 0 && listen(listener, 8) == 0 && getsockname(listener, $0, &length) == 0
            }
        }
        guard isReady else { throw POSIXError(.EADDRINUSE) }
        self.listener = listener
        port = UInt16(bigEndian: address.sin_port)
        Thread.detachNewThread {
            // Only this thread closes the socket. Otherwise the next server could get its number, and this thread would answer for it.
            defer { close(listener) }
            while true {
                let client = accept(listener, nil, nil)
                if client < 0, errno != EINVAL { continue }
                guard client >= 0 else { return }
                var request = [UInt8](repeating: 0, count: 4_096)
                let count = recv(client, &request, request.count, 0)
                let path = String(decoding: request.prefix(max(0, count)), as: UTF8.self).split(separator: " ").dropFirst().first.map(
                    String.init)
                let answer = Array((answers[path ?? ""] ?? "HTTP/1.1 404 Not Found\r\n\r\n").utf8)
                _ = send(client, answer, answer.count, Int32(MSG_NOSIGNAL))
                close(client)
            }
        }
    }

    /// After the shutdown, `accept` fails with EINVAL.
    deinit { shutdown(listener, Int32(SHUT_RDWR)) }
}

@Suite("Downloads")
struct DownloadTests {
    private static func answer(_ text: String) -> String { "HTTP/1.1 200 OK\r\nContent-Length: \(text.utf8.count)\r\n\r\n\(text)" }
    private static func redirect(to target: String) -> String { "HTTP/1.1 302 Found\r\nLocation: \(target)\r\nContent-Length: 0\r\n\r\n" }

    private func download(
        _ path: String, allowsLocal: Bool = true, digest: SHA256Digest? = nil
    ) async throws -> (result: StorageOperationResult, content: String?) {
        let server = try SmallWebServer([
            "/debian.iso": Self.answer("debian"), "/moved": Self.redirect(to: "/debian.iso"),
            "/file": Self.redirect(to: "file:///etc/hostname"), "/circle": Self.redirect(to: "/circle"),
        ])
        let scene = try await Scene { $0.allowsLocalDownloads = allowsLocal }
        defer { withExtendedLifetime(server) {} }
        let url = path.hasPrefix("/") ? server.address + path : path
        let result = await scene.perform(.download(scene.volume("iso/debian.iso"), kind: .iso, url: url, digest), attempt(5))
        #expect(scene.names("iso").filter { $0.hasSuffix(".draft") } == [])
        return (result, read(scene.path("iso/debian.iso")))
    }

    @Test("a file is fetched and hashed, also after a redirect", arguments: ["/debian.iso", "/moved"])
    func fetchesFile(path: String) async throws {
        let digest = SHA256Digest(of: "debian".utf8)

        let (result, content) = try await download(path, digest: digest)

        #expect(result == .done(StorageFindings(size: Mebibytes(1), digest: digest)))
        #expect(content == "debian")
    }

    @Test(
        "other protocols, missing files and endless redirects are errors",
        arguments: [
            "/file", "/none", "/circle", "file:///etc/hostname", "ftp://127.0.0.1/x", "-o/tmp/x", "http://", "http://127.0.0.1/\nx",
        ])
    func refusesOthers(path: String) async throws {
        let (result, content) = try await download(path)

        #expect(result.cause != nil)
        #expect(content == nil)
    }

    @Test("a download counts against the limit for the copies of its server")
    func sharesLimit() async throws {
        let server = try SmallWebServer(["/one.iso": Self.answer("1")])
        let scene = try await Scene { ($0.allowsLocalDownloads, $0.copyBytesPerSecond) = (true, 1) }
        let start = WorkWatch.now()
        let url = server.address + "/one.iso"

        let result = await scene.perform(.download(scene.volume("iso/one.iso"), kind: .iso, url: url, nil), attempt(5))

        #expect(result.cause == nil)
        withExtendedLifetime(server) { #expect((scene.storage.copies.limit?.pause(before: 1, at: start) ?? .zero) >= .seconds(1)) }
    }

    @Test("a file with another digest gets no name")
    func refusesWrongDigest() async throws {
        let (result, content) = try await download("/debian.iso", digest: SHA256Digest(of: "other".utf8))

        #expect(result.cause?.contains("SHA-256") == true)
        #expect(content == nil)
    }

    @Test("the services of the server itself cannot be reached")
    func refusesLocalServices() async throws {
        let (result, content) = try await download("/debian.iso", allowsLocal: false)

        #expect(result.cause?.contains("that address is local to the Xen server") == true)
        #expect(content == nil)
    }

    @Test(
        "local addresses are found in all their forms",
        arguments: [
            ("127.0.0.1", true), ("127.8.9.1", true), ("0.0.0.0", true), ("169.254.169.254", true), ("255.255.255.255", true),
            ("::1", true),
            ("::", true), ("::ffff:127.0.0.1", true), ("64:ff9b::7f00:1", true), ("fe80::1%eth0", true), ("ff02::1", true), ("name", true),
            ("10.0.0.7", false), ("192.168.1.1", false), ("151.101.2.132", false), ("2a04:4e42::644", false), ("::ffff:10.0.0.7", false),
        ])
    func findsLocalAddresses(address: String, isLocal: Bool) {
        #expect(DownloadAddress.isLocal(address) == isLocal)
    }

    @Test("the host of an address is the one that curl uses")
    func readsHost() {
        #expect(DownloadAddress.host(in: "http://user:secret@deb.example:8080/a@b") == "deb.example")
        #expect(DownloadAddress.host(in: "HTTPS://[2a04::1]:443/x") == "2a04::1")
        #expect(DownloadAddress.host(in: "http://a.example#@b.example/") == "a.example")
        #expect(DownloadAddress.host(in: "gopher://a.example/") == nil)
    }
}

@Suite("Limits of copies")
struct CopyPaceTests {
    @Test("all copies together keep to one speed")
    func limitsSpeed() {
        let pace = CopyPace(bytesPerSecond: 1_000)
        let start = MonotonicInstant(nanoseconds: 5_000_000_000)

        #expect(pace.pause(before: 500, at: start) == .zero)
        #expect(pace.pause(before: 1_000, at: start) == .milliseconds(500))
        #expect(pace.pause(before: 1, at: start + .seconds(1)) == .milliseconds(500))
        #expect(pace.pause(before: 1, at: start + .seconds(60)) == .zero)
    }

    @Test("a copy stops when nobody wants it any more")
    func stopsCopy() throws {
        let folder = try TemporaryFolder()
        write("data", to: folder.path + "/old")
        write("", to: folder.path + "/new")
        let files = ["old", "new"].map { OpenFile(descriptor: open("\(folder.path)/\($0)", O_RDWR), path: $0) }
        let stop = StopSign()
        stop.set()

        #expect(throws: StorageStop.cancelled) {
            try DiskCopy(source: files[0], target: files[1], lane: freeLane(), watch: WorkWatch(stop) { _ in }).run()
        }
        #expect(read(folder.path + "/new") == "")
    }
}
