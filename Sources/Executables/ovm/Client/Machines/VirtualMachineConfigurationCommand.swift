import APIClient
import ArgumentParser
import FoundationEssentials
import VMConfigFile

/// `ovm vm config`
struct VirtualMachineConfigurationCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Check and convert vm.cfg files (no pool needed).", subcommands: [Check.self, Convert.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Check vm.cfg files and show their settings.",
            discussion: """
                For each invalid file, the command prints the first error and its line number. The exit status is 1 if any file is \
                invalid. The command also warns about settings that `ovm` does not support on Xen.

                With -o json or -o yaml, the command prints one document per file.

                  ovm vm config check web01.cfg
                  ovm vm config check -o json *.cfg
                """)

        @Option(
            name: .shortAndLong,
            help: "The output format. 'wide' is the same as 'table'. 'name' prints only the names of the virtual machines.")
        var output: OutputForm = .table
        @Argument(help: ArgumentHelp("The files, or - for standard input.", valueName: "file"), completion: .file(extensions: ["cfg"]))
        var files: [String]

        func run() throws {
            var isRefused = false
            for (position, file) in files.enumerated() {
                guard let text = try check(file) else {
                    isRefused = true
                    continue
                }
                try Console.write([.table, .wide].contains(output) && position > 0 ? "\n" + text : text)
            }
            if isRefused { throw ExitCode(1) }
        }

        /// Returns the settings of a file as text; nil if the file has an error, which is then on standard error.
        private func check(_ file: String) throws -> String? {
            do {
                let read = try DomainConfigurationText.parse(InputFile.text(file), file: file)
                let configuration = read.adding(read.xenWarnings)
                switch output {
                case .json: return try JSONPrinter.text(of: configuration.json)
                case .yaml: return try YAMLPrinter.separator + YAMLPrinter.text(of: configuration.json)
                case .name: return configuration.settings.name + "\n"
                case .table, .wide: return configuration.summaryText()
                }
            } catch let error as DomainConfigurationError {
                Console.note(error.message + "\n")
                return nil
            } catch is ExitCode {
                return nil
            }
        }
    }
}

extension VirtualMachineConfigurationCommand {
    struct Convert: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "convert", abstract: "Convert a vm.cfg to the syntax of xl.cfg.",
            discussion: """
                The command prints the result to standard output. Comments in the original file are dropped. The command warns about \
                likely mistakes, such as two interfaces with the same MAC address.

                By default, the result keeps all settings, even those that only ovm understands. \
                To use the result with Xen's xl, add `--for xl`. The command \
                then comments out the settings that xl cannot read, and changes the disk access mode `w!` (shared write) to `rw`. It warns \
                about each change.

                  ovm vm config convert web01.cfg > web01.new.cfg
                  ovm vm config convert web01.cfg --for xl > web01.xl.cfg
                """)

        @Option(name: .customLong("for"), help: "The program that will read the result: 'pool' for ovm, or 'xl' for Xen's xl.")
        var reader: ReaderName = .pool
        @Argument(help: ArgumentHelp("The file, or - for standard input.", valueName: "file"), completion: .file(extensions: ["cfg"]))
        var file: String

        func run() throws {
            do {
                let configuration = try DomainConfigurationText.parse(InputFile.text(file), file: file)
                let conversion = try configuration.converted(for: reader.reader)
                try Console.write(data: conversion.text)
                for warning in conversion.warnings { Console.note(configuration.warningLine(warning) + "\n") }
            } catch let error as DomainConfigurationError {
                Console.note(error.message + "\n")
                throw ExitCode(1)
            }
        }
    }

    /// The program that will read a canonical text.
    enum ReaderName: String, ExpressibleByArgument, CaseIterable, Sendable {
        case pool, xl

        var reader: DomainConfiguration.Reader {
            switch self {
            case .pool: .pool
            case .xl: .xl
            }
        }
    }
}
