import APIClient
import APIDocuments
import ArgumentParser
import Glibc
import PoolSetup
import ServerDoctor
import ServerEnvironment
import SystemBasics
import XenAdapter

/// `ovm doctor`
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check this server, and show how to fix each fault.",
        discussion: """
            The command tries Xen, Domain-0's memory, the boot options, the firmware, the bridge, DHCP, the clock, the ports, the import \
            sandbox, the storage, the console logs and the orderly shutdown of guests. It also checks that Domain-0 uses nothing inside \
            the disks of guests. It changes nothing. Run it as root on the server, before or after the server is in a pool.

            The agent runs the checks too, and `ovm pool status` shows those that fail. This command also shows a check that fails only \
            in the agent.

            With --bundle, the command also writes an archive for a support request. The archive has logs and the state of the pool, with \
            names and addresses. It has no keys, tokens, passwords or console logs of guests.

            Exit status 1: a check fails, or the archive could not be written.

              ovm doctor
              ovm doctor -o json
              ovm doctor --bundle
              ovm doctor --bundle /root/support.tar.gz
            """)

    @Flag(help: "Also collect logs and the state of the pool in a .tar.gz file, without secrets.")
    var bundle = false

    @Argument(help: "The new file for --bundle (default: ovm-bundle-HOST-TIME.tar.gz in the current folder).", completion: .file())
    var file: String?

    @Option(help: "The data directory.", completion: .directory)
    var data = DataDirectory.standardPath

    @OptionGroup var answer: AnswerOptions

    func validate() throws {
        if let file, !bundle { throw ValidationError("A file needs the option --bundle. Write `ovm doctor --bundle \(file)`.") }
        if data != DataDirectory.standardPath, access(data, F_OK) != 0, errno == ENOENT {
            throw ValidationError("The data directory \(data) does not exist. Check the path, or run `ovm doctor` without --data.")
        }
    }

    func run() async throws {
        let directory = DataDirectory(data)
        let host = ProcessSettings.hostName
        let reachable = OwnAddress.choose(for: host)
        let examination = await Examination(
            .real, directory: directory,
            standardAddresses: [ServerSetup.standardPeerPort, ServerSetup.standardAPIPort].map { "\(reachable):\($0)" })
        let report = examination.report
        try Console(answers: answer.form()).show(report) { report }
        if bundle {
            let path = file ?? "ovm-bundle-\(host)-\(CalendarTime.text(time(nil), "%Y%m%d-%H%M%S")).tar.gz"
            do throws(SupportBundle.Failure) {
                try await SupportBundle(directory: directory, program: "/proc/self/exe")
                    .write(report, reachesPool: examination.reachesPool, to: path)
            } catch {
                Console.complain(error.message)
                throw ExitCode(1)
            }
            Console.note("The archive for a support request is \(path). Look through it before you send it.\n")
        }
        if !report.failures.isEmpty { throw ExitCode(1) }
    }
}

extension ThisServer {
    /// This computer, with the real Xen.
    static let real = ThisServer {
        do throws(XenUnavailable) {
            let boot = try XenBoot()
            return .running(version: boot.version, commandLine: boot.commandLine)
        } catch {
            return .unavailable(cause: error.cause, fix: error.mayPass ? nil : error.remedy)
        }
    }
}

extension ServerSetup {
    /// Prints a warning for each check of `ovm doctor` that fails. Bootstrap and join have tried the ports themselves. A simulated server
    /// is not checked.
    func warnOfFailedChecks() async {
        guard hypervisor != .simulated else { return }
        let failures = DoctorReport(await ServerChecks(.real, hypervisor: hypervisor, directory: directory).run(repositories: nil)).failures
        // The warnings must follow the lines that were printed before, also in a pipe.
        fflush(nil)
        for failure in failures { Console.note(TextTable.printable("warning: \(failure.sentences)") + "\n") }
        if !failures.isEmpty { Console.note("To check this server again: ovm doctor\n") }
    }
}
