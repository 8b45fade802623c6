import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm explain`
struct VirtualMachineExplainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Show where a virtual machine would start, and why.",
        discussion: """
            The table shows what would stay free on each server after the start, in percent: memory, virtual CPUs, network bandwidth and \
            local disk space. The lowest of these four percentages is the server's score. If a server cannot run the virtual machine, the \
            table shows the reason instead.

            `ovm vm start` chooses the server that breaks the fewest soft rules (see `ovm rule --help`). If there is a tie, the server \
            with the highest score wins.

            With -f, the command shows where a new virtual machine with that vm.cfg would start. Nothing is created.

              ovm vm explain web01
              ovm vm explain web01 --memory 64G --vcpus 16 --without alpha
              ovm vm explain -f web09.cfg --tag role=web
            """)

    @OptionGroup var options: ReadingOptions
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String?
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("The vm.cfg file to evaluate. Use - to read standard input.", valueName: "file"),
        completion: .file(extensions: ["cfg"]))
    var file: String?
    @Option(help: ArgumentHelp("Assume this memory size, such as 512M or 64G.", valueName: "size"), transform: MemoryArgument.init(text:))
    var memory: MemoryArgument?
    @Option(help: ArgumentHelp("Assume this number of virtual CPUs.", valueName: "count"))
    var vcpus: Int?
    @Option(
        help: ArgumentHelp("Assume that these servers and their virtual machines are gone.", valueName: "server,server"),
        completion: .serverLists)
    var without: [NameListArgument] = []
    @Option(
        help: ArgumentHelp("With -f: assume that the virtual machine has these preferred servers.", valueName: "server,server"),
        completion: .serverLists)
    var preferred: [NameListArgument] = []
    @Option(help: ArgumentHelp("With -f: assume that the virtual machine has this tag. Repeatable.", valueName: "key[=value]"))
    var tag: [String] = []

    func validate() throws {
        guard name != nil || file != nil else { throw ValidationError("Enter the name of a virtual machine, or specify a vm.cfg with -f.") }
        guard file != nil || preferred.isEmpty && tag.isEmpty else {
            throw ValidationError(
                """
                In this command, you can use --preferred or --tag only with -f FILE. For a virtual machine that is \
                already in the pool, omit --preferred and --tag.
                """
            )
        }
    }

    func run() async throws {
        let request = try file.map(request(of:))
        try await ClientSession.read(options) { client, console in
            let explanation: ExplanationDocument
            if let request {
                explanation = try await client.explain(request)
            } else {
                explanation = try await client.explain(
                    name ?? "", memoryMiB: memory?.mebibytes, virtualCPUs: vcpus, without: without.names ?? [])
            }
            try console.show(explanation) { ExplanationText.text(of: explanation) }
        }
    }

    /// Makes the request for a vm.cfg. The name is then that of the assumed virtual machine.
    private func request(of file: String) throws -> ExplainRequest {
        ExplainRequest(
            configuration: try InputFile.text(file), preferredServers: preferred.names, name: name,
            tags: tag.isEmpty ? nil : tag, memoryMiB: memory?.mebibytes, virtualCPUs: vcpus, without: without.names)
    }
}
