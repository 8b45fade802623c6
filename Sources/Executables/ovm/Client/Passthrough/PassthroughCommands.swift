import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// `ovm device`
struct PassthroughCommands: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "device", abstract: "Pass PCI and USB devices through to virtual machines.",
        discussion: """
            An administrator gives a device a name, with its address on each server that has one. A machine asks for the name, and starts \
            on a server where the device is free. It cannot migrate, be suspended, or get a snapshot with memory.

              ovm server devices alpha
              ovm device create dongle --usb alpha:1-2 --group lab --allow-root
              ovm vm set win01 --device dongle
            """,
        subcommands: [Create.self, List.self, Show.self, Change.self, Remove.self])

    /// The options that a creation and a change have in common.
    struct Settings: ParsableArguments {
        @Option(help: ArgumentHelp("A PCI function, such as alpha:0000:03:00.0. One for each server.", valueName: "server:address"))
        var pci: [String] = []
        @Option(help: ArgumentHelp("A USB port, such as alpha:1-2. One for each server.", valueName: "server:port"))
        var usb: [String] = []
        @Option(help: ArgumentHelp("Let the machines of these groups use the device.", valueName: "group,group"), completion: .groupNames)
        var group: [NameListArgument] = []
        @Flag(inversion: .prefixedNo, help: "Let hvm machines use the device. Their device model then runs as root on the server.")
        var allowRoot: Bool?
        @Flag(help: "Give disks in several servers one name, although a guest then finds other data on each server.")
        var allowDifferentData = false

        func validate() throws { _ = try request() }

        func request() throws -> DeviceSettingsRequest {
            var request = DeviceSettingsRequest()
            let locations = try Self.locations(pci, on: .pci) + Self.locations(usb, on: .usb)
            request.locations = locations.isEmpty ? nil : locations
            request.addGroups = group.isEmpty ? nil : group.names
            request.allowRoot = allowRoot
            request.allowDifferentData = allowDifferentData ? true : nil
            if allowDifferentData, locations.isEmpty { throw ValidationError("Use --allow-different-data together with --pci or --usb.") }
            return request
        }

        private static func locations(_ texts: [String], on bus: DeviceBus) throws -> [DeviceLocationRequest] {
            try texts.map { text in
                let parts = text.split(separator: ":" as Character, maxSplits: 1)
                guard parts.count == 2, let address = DeviceAddress(parts[1]), address.bus == bus else {
                    throw ValidationError("Write the server and the address like --pci alpha:0000:03:00.0 or --usb alpha:1-2.")
                }
                return DeviceLocationRequest(server: String(parts[0]), address: address.text)
            }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Give a device a name that machines can ask for.",
            discussion: """
                The pool notes the product and serial number at each address, and checks them at each start. A machine is protected only \
                if two servers have its devices. Only hvm machines can use a USB device, so that needs --allow-root.

                Each start can choose another server. So the pool refuses one name for two disks: the guest would find old data.

                  ovm device create dongle --usb alpha:1-2 --usb beta:1-4 --group lab --allow-root
                  ovm device create card --pci alpha:0000:03:00.0
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The device's name: 1 to 63 characters (A-Z a-z 0-9 . _ -). It cannot change later.") var name: String
        @OptionGroup var settings: Settings

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = CreateDeviceRequest(name: name)
                request.settings = try settings.request()
                let device = try await client.call(PassthroughAPI.createPoolDevice, body: request)
                try console.confirm(device, "Device \(name) was created. \(PassthroughText.nextStep(for: device))")
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the named devices.", discussion: "  ovm device ls")

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.readAll(PassthroughAPI.listPoolDevices)
                try console.show(list) { PassthroughText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a device with its state on each server.", discussion: "  ovm device show dongle")

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The device's name.", completion: .deviceNames) var name: String

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let device = try await client.call(PassthroughAPI.showPoolDevice, name)
                try console.show(device) { PassthroughText.properties(of: device) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change the addresses or the groups of a device.",
            discussion: """
                An address replaces the former one of its server. Name the same address again to accept another device there. The pool \
                refuses a change that would take the device from a running machine.

                  ovm device set dongle --usb beta:1-4 --remove-server alpha
                  ovm device set dongle --group billing --remove-group lab
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The device's name.", completion: .deviceNames) var name: String
        @OptionGroup var settings: Settings
        @Option(help: ArgumentHelp("The servers that no longer have the device.", valueName: "server,server"), completion: .serverLists)
        var removeServer: [NameListArgument] = []
        @Option(help: ArgumentHelp("The groups that may no longer use the device.", valueName: "group,group"), completion: .groupNames)
        var removeGroup: [NameListArgument] = []

        func validate() throws {
            let request = try settings.request()
            guard request != DeviceSettingsRequest() || !removeServer.isEmpty || !removeGroup.isEmpty else {
                throw ValidationError("Nothing to change. Add --pci, --usb, --remove-server, --group, --remove-group or --allow-root.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = try settings.request()
                request.removeServers = removeServer.names
                request.removeGroups = removeGroup.names
                let former: PoolDeviceDocument = try await client.call(PassthroughAPI.showPoolDevice, name)
                let device = try await client.call(PassthroughAPI.changePoolDevice, name, body: request)
                try console.confirm(device, Console.sentence(about: "Device \(name)", isChanged: device != former))
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete the name of a device that no machine asks for.",
            discussion: "  ovm device delete dongle")

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The device's name.", completion: .deviceNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try console.confirm(try await client.call(PassthroughAPI.deletePoolDevice, name), "Device \(name) was deleted.")
            }
        }
    }
}

/// `ovm server devices`
struct ServerDevicesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "devices", abstract: "List the PCI and USB devices of a server, and say which of them a guest can get.",
        discussion: """
            `ovm device create` gives a free device a name that machines can ask for.

              ovm server devices alpha
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption
    @Argument(help: "The server's name.", completion: .serverNames) var name: String

    func run() async throws {
        try await ClientSession.look(options, watch) { client, console in
            let list = try await client.call(PassthroughAPI.listServerDevices, name)
            try console.show(list) { PassthroughText.table(ofServer: list) }
        }
    }
}
