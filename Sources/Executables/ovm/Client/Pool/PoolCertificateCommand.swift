import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool certificate`
struct PoolCertificateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificate", abstract: "Use your organisation's own certificate for browsers.",
        subcommands: [Show.self, Set.self, Remove.self])

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show the names of the organisation's certificate, and its end.",
            discussion: "  ovm pool certificate show")

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let certificate = try await client.certificate()
                try console.confirm(certificate, PoolText.sentence(of: certificate))
            }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set or replace the organisation's certificate on all servers.",
            discussion: """
                Browsers then trust the web UI without the pool's certificate authority. No restart is needed.

                A server shows this certificate to clients that connect to one of its DNS names. Clients that connect to another name or \
                to an IP address get the server's own certificate. `ovm` always checks the servers by their own keys.

                Every server stores the key. `ovm pool status` warns 14 days before the certificate expires.

                  ovm pool certificate set fullchain.pem privkey.pem
                """)

        @Argument(help: "A PEM file with the certificate, and then its issuers.", completion: .file())
        var chain: String
        @Argument(help: "A PEM file with the private key, without a passphrase.", completion: .file())
        var key: String
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            let request = SetCertificateRequest(chain: try InputFile.pem(chain), privateKey: try InputFile.pem(key))
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let certificate = try await client.setCertificate(request)
                try console.confirm(certificate, PoolText.sentence(of: certificate))
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove the organisation's certificate.", discussion: "  ovm pool certificate delete")

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let certificate = try await client.setCertificate(nil)
                try console.confirm(certificate, PoolText.sentence(of: certificate))
            }
        }
    }
}
