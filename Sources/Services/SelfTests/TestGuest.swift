import APIClient
import APIDocuments
import PoolModel
import SelfTestGuest
import VMConfigFile

/// One virtual machine of a run, with the pool's ordinary operations on it.
struct TestGuest: Sendable {
    let name: String
    let link: GuestLink
    /// The MAC address in each network.
    let addresses: [String: UInt64]
    private let client: PoolClient

    /// A new disk for a guest.
    struct Disk: Sendable {
        let repository: String
        let fillMebibytes: Int
    }

    /// Creates the machine, which is off.
    ///
    /// - Parameter servers: all servers on which it will run.
    init(_ run: SelfTestRun, for servers: [ServerDocument], networks: [String] = [], disk: Disk? = nil) async throws {
        let name: String = run.nextName()
        var settings: DomainSettings = Self.settings(name, isPVH: servers.allSatisfy(\.hasPVH), networks: networks)
        if let disk {
            let size: Int = GuestLayout.diskSize(filling: disk.fillMebibytes).count
            let volume: VolumeDocument = try await run.client.createVolume(
                CreateVolumeRequest(name: "\(name)-disk", repository: disk.repository, sizeMiB: size))
            try await run.client.complete(volume.task)
            var device: DiskConfiguration = DiskConfiguration()
            device.virtualDevice = GuestLayout.device
            device.target = volume.path
            settings.disks = [device]
        }
        var request: CreateMachineRequest = CreateMachineRequest(configuration: settings.canonicalText(), autostart: false)
        request.protect = ProtectionWish.off.rawValue
        request.tags = [run.mark.tag]
        request.description = "A guest of the pool's self-test. The pool removes it."
        var interface: InterfaceSettingsRequest = InterfaceSettingsRequest()
        // The guest needs no address, and a range may be full.
        interface.ownAddress = true
        if !networks.isEmpty { request.interfaces = networks.map { _ in interface } }
        let machine: MachineDocument = try await run.client.createMachine(request).machine
        var addresses: [String: UInt64] = [:]
        for (network, made) in zip(networks, machine.interfaces ?? []) { addresses[network] = MACAddress(made.mac)?.value }
        self.name = name
        self.addresses = addresses
        link = run.link(to: VirtualMachineID(machine.id))
        client = run.client
    }

    private static func settings(_ name: String, isPVH: Bool, networks: [String]) -> DomainSettings {
        var settings: DomainSettings = DomainSettings(name: name)
        settings.domainType = isPVH ? .pvh : .paravirtualized
        settings.kernel = GuestLayout.kernel
        settings.memoryMebibytes = GuestLayout.memory.count
        settings.maximumMemoryMebibytes = GuestLayout.memory.count
        // No restart must hide a crash.
        settings.actions[event: .crash] = .destroy
        for network in networks {
            var interface: InterfaceConfiguration = InterfaceConfiguration()
            interface.bridge = network
            settings.interfaces.append(interface)
        }
        return settings
    }

    /// The server on which the guest runs now.
    func place() async throws -> String? {
        let machine: MachineDocument = try await client.machine(name)
        return machine.status == "Running" ? machine.server : nil
    }

    /// Returns the milliseconds until the guest's first answer.
    @discardableResult
    func start(on server: String) async throws -> Int {
        try await allow([server])
        let begin: ContinuousClock.Instant = ContinuousClock.now
        try await client.complete(try await client.startMachine(name).id)
        _ = try await link.status()
        return (ContinuousClock.now - begin).roundedMilliseconds
    }

    func stop() async throws {
        guard try await client.machine(name).server != nil else { return }
        try await client.complete(try await client.stopMachine(name, force: true).id)
    }

    /// Returns the milliseconds for which the guest stood still.
    func migrate(from source: String, to target: String) async throws -> Int {
        try await allow([source, target])
        let boot: String = try await link.resetPause().boot
        try await client.complete(try await client.migrateMachine(name, to: target, bandwidthMiB: nil).id)
        // The balance must not move it back.
        try await allow([target])
        let status: GuestStatus = try await link.status()
        guard status.boot == boot else {
            throw Finding("migration-failed", "The guest has booted again during its migration.", remedy: Finding.usualRemedy)
        }
        return status.longestPause.roundedMilliseconds
    }

    func allow(_ servers: [String], protection: ProtectionWish? = nil) async throws {
        var change: ChangeMachineRequest = ChangeMachineRequest(preferredServers: servers)
        change.protect = protection?.rawValue
        _ = try await client.call(API.changeMachine, name, body: change)
    }

    /// Compares the disk with the bytes that the guest has written.
    ///
    /// - Parameters:
    ///   - blocks: the numbered blocks that the disk has acknowledged.
    ///   - digest: the digest of the `mebibytes` random bytes.
    ///   - moment: begins the sentence of a finding, such as "After the migration".
    func compare(blocks: Int, digest: String, mebibytes: Int, _ moment: String) async throws {
        let found: BlockCheck = try await link.check(expecting: blocks)
        let block: Int = found.soundBlocks + 1
        switch found.fault {
        case .lost: throw Finding.wrongBytes("\(moment), the disk lacks block \(block), which the storage had acknowledged.")
        case .damaged: throw Finding.wrongBytes("\(moment), block \(block) has other bytes than the guest has written.")
        case .secondWriter: throw Finding.wrongBytes("\(moment), the disk has blocks of two guests that ran at the same time.")
        case nil: break
        }
        guard found.status.failedWrites == 0 else { throw GuestFailure.diskError }
        guard try await link.digest(mebibytes: mebibytes) == digest else {
            throw Finding.wrongBytes("\(moment), the disk has other bytes than the guest has written.")
        }
    }
}
