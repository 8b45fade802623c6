import APIClient
import ArgumentParser
import FoundationEssentials

/// `ovm manual`
struct ManualCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "manual", abstract: "Print the manual page.",
        discussion: """
            The output is in man(7) format.

              ovm manual | man -l -
              ovm manual > ovm.8
            """)

    func run() throws {
        let help = try JSONDecoder().decode(HelpDocument.self, from: Data(OVM._dumpHelp().utf8))
        try Console.write(ManualPage.text(of: help, version: ProgramVersion.text, date: ProgramVersion.date))
    }
}
