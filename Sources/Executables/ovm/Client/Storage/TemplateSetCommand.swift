import APIClient
import APIDocuments
import ArgumentParser

/// `ovm template set`
struct TemplateSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the settings of a template. Virtual machines created from it are not affected.",
        discussion: """
            To change an approved template, you need the role `manager` or `administrator`.

              ovm template set debian12 --memory 2G --vcpus 2
              ovm template set win2022 --os windows --firmware uefi --network shop
              ovm template set debian12 --name debian12-old
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The template's name.", completion: .templateNames) var template: String
    @Option(help: "The new name.")
    var name: String?
    @Option(help: ArgumentHelp("A description of the template; \"\" removes it.", valueName: "text"))
    var description: String?
    @Option(help: ArgumentHelp("The memory size, such as 4G or +1G.", valueName: "size"), transform: SizeChange.init(text:))
    var memory: SizeChange?
    @Option(help: ArgumentHelp("The number of virtual CPUs.", valueName: "count"))
    var vcpus: Int?
    @OptionGroup var hardware: GuestHardwareOptions
    @Option(
        help: ArgumentHelp("The network of an interface. Repeatable, or `none`. This replaces all interfaces.", valueName: "name"),
        completion: .networkNames)
    var network: [NameListArgument] = []
    @Option(help: ArgumentHelp("The boot order: c is disk, d is CD, n is network.", valueName: "letters"))
    var boot: String?

    private var request: ChangeTemplateRequest {
        var request = ChangeTemplateRequest()
        request.name = name
        request.description = description
        request.memoryMiB = memory?.amount
        request.virtualCPUs = vcpus
        request.firmware = hardware.firmware
        request.os = hardware.os
        request.networks = network.values()
        request.bootOrder = boot
        return request
    }

    func validate() throws {
        guard request != ChangeTemplateRequest() else {
            throw ValidationError("Nothing to change. Add an option such as --memory 4G. `ovm template set --help` lists the options.")
        }
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let (former, changed) = try await client.withNewest(API.showTemplate, template) {
                (present, version) async throws(ClientError) -> (TemplateDocument, TemplateDocument) in
                var sized = request
                sized.memoryMiB = memory?.applied(to: present.memoryMiB)
                return (present, try await client.changeTemplate(template, sized, expected: version))
            }
            try console.confirm(changed, Console.sentence(about: "Template \"\(changed.name)\"", isChanged: changed != former))
        }
    }
}
