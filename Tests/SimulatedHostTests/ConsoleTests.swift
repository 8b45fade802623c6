import AgentCore
import AgentPorts
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Consoles of a served host", .serialized, .timeLimit(.minutes(2)))
struct ConsoleTests {
    /// Reads until the output contains `text`.
    private func read(_ console: any ConsoleStream, until text: String) async throws -> String {
        var all: [UInt8] = []
        while let bytes = try await console.read() {
            all += bytes
            let read = String(decoding: all, as: UTF8.self)
            if read.contains(text) { return read }
        }
        throw Missing()
    }

    private func start(_ number: UInt64, _ client: SimulatedHypervisor) async throws {
        #expect(await client.perform(.createPaused(try Scene.specification(number))) == .done)
    }

    @Test("the guest boots, asks for a name and answers commands")
    func answers() async throws {
        try await withServedHost { (_, client) async throws in
            try await start(7, client)
            let console = try await client.console(of: 1, .text)
            #expect(await client.perform(.unpause(domain: 1)) == .done)

            let boot = try await read(console, until: "machine-7 login: ")
            try await console.write(Array("root\r".utf8))
            _ = try await read(console, until: "root@machine-7:~$ ")
            try await console.write(Array("echo a\u{7F}b\r".utf8))
            let answer = try await read(console, until: "$ ")

            #expect(boot.contains("Simulated guest machine-7") && answer.contains("\r\nb\r\n"))
            console.close(nil)
        }
    }

    @Test("a console survives its viewers, ends with its domain and leaves a log")
    func outlives() async throws {
        try await withServedHost { (_, client) async throws in
            try await start(7, client)
            #expect(await client.perform(.unpause(domain: 1)) == .done)
            let first = try await client.console(of: 1, .text)
            try await first.write(Array("root\r".utf8))
            _ = try await read(first, until: "$ ")
            first.close(nil)

            let second = try await client.console(of: 1, .text)
            try await second.write(Array("\r".utf8))
            let prompt = try await read(second, until: "$ ")
            #expect(await client.perform(.destroy(domain: 1)) == .done)
            var last: [UInt8]? = []
            while last != nil { last = try await second.read() }

            #expect(prompt.contains("root@machine-7"))
            let log = String(decoding: try await client.consoleLog(of: VirtualMachineID(7), in: Scene.pool), as: UTF8.self)
            #expect(log.contains("Simulated guest machine-7") && log.contains("root@machine-7:~$ "))
            await client.tidyConsoleLogs(ConsoleLogReview(pool: Scene.pool, placed: [], deleted: [VirtualMachineID(8): .zero]))
            _ = try await client.consoleLog(of: VirtualMachineID(7), in: Scene.pool)
            await client.tidyConsoleLogs(ConsoleLogReview(pool: Scene.pool, placed: [], deleted: [VirtualMachineID(7): .zero]))
            await #expect(throws: ConsoleFailure.self) { _ = try await client.consoleLog(of: VirtualMachineID(7), in: Scene.pool) }
        }
    }

    @Test("a display shows the text of the terminal as a picture, and takes keys")
    func display() async throws {
        try await withServedHost { (_, client) async throws in
            try await start(7, client)
            #expect(await client.perform(.unpause(domain: 1)) == .done)
            let viewer = Viewer(try await client.console(of: 1, .display))

            let name = try await viewer.connect()
            let whole = try await viewer.picture(isWhole: true)
            try await viewer.press(0x72)
            let letter = try await viewer.picture(isWhole: false)

            #expect(name == "machine-7")
            // Blue, green, red, and no transparency.
            let colours: Set<[UInt8]> = [[0x2B, 0x1B, 0x10, 0xFF], [0xF4, 0xE3, 0xD7, 0xFF]]
            #expect(whole.rows == 24 && whole.colours == colours)
            #expect(letter.rows == 1 && letter.colours == colours)
        }
    }

    @Test(
        "a viewer with another version, an unknown format or an unknown message is disconnected",
        arguments: [Array("RFB 003.003\n".utf8), Viewer.opening + [9], Viewer.opening + [0] + [UInt8](repeating: 0, count: 19)])
    func wrongViewer(bytes: [UInt8]) async throws {
        try await withServedHost { (_, client) async throws in
            try await start(7, client)
            let display = try await client.console(of: 1, .display)

            try await display.write(bytes)

            while try await display.read() != nil {}
        }
    }

    @Test("endless output uses limited memory, and the host keeps answering")
    func floods() async throws {
        try await withServedHost { (_, client) async throws in
            try await start(7, client)
            #expect(await client.perform(.unpause(domain: 1)) == .done)
            let reader = try await client.console(of: 1, .text)
            let sleeper = try await client.console(of: 1, .text)
            try await reader.write(Array("root\r".utf8))
            try await reader.write(Array("yes\r".utf8))

            var count = 0
            while count < 8_000_000, let bytes = try await reader.read() { count += bytes.count }

            #expect(try await client.listDomains().count == 1)
            #expect(try await client.consoleLog(of: VirtualMachineID(7), in: Scene.pool).count == ConsoleLimits.logBytes)
            reader.close(nil)
            sleeper.close(nil)
        }
    }

    @Test("a missing domain has no console, and an unknown machine has no log")
    func absent() async throws {
        try await withServedHost { (_, client) async throws in
            for kind in [ConsoleKind.text, .display] {
                await #expect(throws: ConsoleFailure.notRunning(cause: "The simulated host has no domain 9.")) {
                    _ = try await client.console(of: 9, kind)
                }
            }
            await #expect(throws: ConsoleFailure.self) { _ = try await client.consoleLog(of: VirtualMachineID(9), in: Scene.pool) }
        }
    }
}

/// A viewer of displays (RFC 6143).
private final class Viewer {
    /// The viewer's part of the handshake.
    static let opening = Array("RFB 003.008\n".utf8) + [1, 1]

    private let display: any ConsoleStream
    private var received: [UInt8] = []

    init(_ display: any ConsoleStream) { self.display = display }

    private func read(_ count: Int) async throws -> [UInt8] {
        while received.count < count {
            guard let bytes = try await display.read() else { throw Missing() }
            received += bytes
        }
        defer { received.removeFirst(count) }
        return Array(received.prefix(count))
    }

    private func number(_ bytes: some Sequence<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }

    /// Returns the name of the display.
    func connect() async throws -> String {
        #expect(try await read(12) == Array("RFB 003.008\n".utf8))
        try await display.write(Self.opening)
        #expect(try await read(6) == [1, 1, 0, 0, 0, 0])
        let start = try await read(24)
        #expect(start.prefix(5) == [3, 0, 1, 224, 32])
        return String(decoding: try await read(number(start[20...])), as: UTF8.self)
    }

    /// Asks for a picture. Returns the number of its parts, and its colours.
    func picture(isWhole: Bool) async throws -> (rows: Int, colours: Set<[UInt8]>) {
        try await display.write([3, isWhole ? 0 : 1, 0, 0, 0, 0, 3, 0, 1, 224])
        let rows = number(try await read(4)[2...])
        var colours: Set<[UInt8]> = []
        for _ in 0..<rows {
            let place = try await read(12)
            let pixels = try await read(number(place[4..<6]) * number(place[6..<8]) * 4)
            for start in stride(from: 0, to: pixels.count, by: 4) { colours.insert(Array(pixels[start..<(start + 4)])) }
        }
        return (rows, colours)
    }

    func press(_ key: UInt8) async throws {
        for isDown in [1, 0] as [UInt8] { try await display.write([4, isDown, 0, 0, 0, 0, 0, key]) }
    }
}
