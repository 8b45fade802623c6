import Foundation
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("simulated.json", .timeLimit(.minutes(2)))
struct SettingsTests {
    private func refusal(_ text: String) -> String? {
        do throws(SimulatedHostError) {
            _ = try SimulatedHostSettings(bytes: Array(text.utf8), path: "simulated.json")
            return nil
        } catch {
            return error.message
        }
    }

    @Test("written settings can be read again")
    func roundTrips() throws {
        var settings = SimulatedHostSettings(sharedFolder: "/srv/shared")
        settings.capacity.memory = Mebibytes(8_192)
        settings.capacity.storageRoots = [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(10))]
        settings.capacity.processor = SimulatedCapacity.usualProcessor(of: 6)
        settings.durations.create = SimulatedSpan(.milliseconds(1), .milliseconds(2))

        let read = try SimulatedHostSettings(bytes: settings.encoded(), path: "simulated.json")

        #expect(read == settings)
    }

    @Test("a missing key uses the default, and an unknown key has no effect")
    func takesDefaults() throws {
        let read = try SimulatedHostSettings(bytes: Array(#"{"processors":4,"colour":"red"}"#.utf8), path: "simulated.json")

        #expect(read == SimulatedHostSettings(capacity: SimulatedCapacity(processors: 4)))
    }

    @Test("the default CPU has as many threads as the setting processors, and single values can be replaced")
    func takesProcessor() throws {
        let read = try SimulatedHostSettings(
            bytes: Array(#"{"processors":3,"processor":{"model":"Old","liveDomainTypes":[]}}"#.utf8), path: "simulated.json")

        let processor = read.capacity.processor
        #expect(processor.model == "Old" && processor.liveDomainTypes == [] && processor.vendor == "GenuineIntel")
        #expect(processor.sockets * processor.coresPerSocket * processor.threadsPerCore == 3)
        #expect(processor.features == SimulatedCapacity().processor.features)
    }

    @Test(
        "a value outside its limits is rejected with its name",
        arguments: [
            (#"{"memory":-1}"#, "`memory` must be 0 to 67108864 MiB"),
            (#"{"memory":100,"reserve":101}"#, "`reserve` must be between 0 and `memory`"),
            (#"{"processors":0}"#, "`processors` must be 1 to 4096"),
            (
                #"{"cards":[{"name":"eth0","kilobitsPerSecond":0}],"bridges":[]}"#,
                "`kilobitsPerSecond` of the card eth0 must be 1 to 1000000000000"
            ),
            (#"{"cards":[]}"#, "the bridge xenbr0 uses a network card that is not listed in `cards`"),
            (#"{"bridges":[{"name":"a","cards":[]},{"name":"a","cards":[]}]}"#, "`bridges` has the same name twice"),
            (#"{"bridges":[{"name":"","cards":[]}]}"#, "each name in `bridges` must be 1 to 1024 bytes long"),
            (
                #"{"storageRoots":[{"path":"OVS","shared":true,"mebibytes":1}]}"#,
                "the storage root \"OVS\" must begin with a slash"
            ),
            (
                #"{"storageRoots":[{"path":"/OVS","shared":true,"mebibytes":-1}]}"#,
                "the value of `mebibytes` for /OVS must be from 0 to 1073741824"
            ),
            (#"{"domainTypes":["pv","pv"]}"#, "`domainTypes` must list pv, pvh or hvm, each at most once"),
            (#"{"domainTypes":[]}"#, "`domainTypes` must list pv, pvh or hvm, each at most once"),
            (
                #"{"processor":{"features":"avx2"}}"#,
                "`processor.features` must have the format of hw_caps in `xl info`, such as bfebfbff:77fef3ff"
            ),
            (#"{"processor":{"liveDomainTypes":["king"]}}"#, "`processor.liveDomainTypes` must list pv, pvh or hvm, each at most once"),
            (#"{"processor":{"nodes":0}}"#, "`processor.nodes` must be 1 to 65536"),
            (
                #"{"durations":{"create":[2,1]}}"#,
                "each value in `durations` must be a range such as [100, 500], from 0 to 86400000 milliseconds"
            ),
            (#"{"memory":"much"}"#, "`memory` has the wrong type"),
            (#"{"memory""#, "it has a syntax error or a number out of range"),
        ])
    func refuses(text: String, reason: String) {
        #expect(refusal(text) == "simulated.json cannot be used, because \(reason). Correct the file, or delete it to use the defaults.")
    }

    @Test("a file that is too long or not a regular file is rejected")
    func refusesFiles() async throws {
        try await withFolder { (folder) async throws in
            try Data(repeating: UInt8(ascii: " "), count: SimulatedHostLimits.settingsBytes + 1).write(to: URL(filePath: folder.settings))

            let long = await ServedHost.start(folder).outcome()
            #expect(unlink(folder.settings) == 0 && mkfifo(folder.settings, 0o600) == 0)
            let pipe = await ServedHost.start(folder).outcome()

            #expect(long == .badSettings(path: folder.settings, reason: "it has more than 65536 bytes"))
            #expect(pipe == .badSettings(path: folder.settings, reason: "it is not a regular file"))
        }
    }
}
