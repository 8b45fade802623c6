import APIClient
import ArgumentParser

/// `ovm pool metrics`
struct PoolMetricsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "metrics", abstract: "Print one server's metrics in Prometheus format.",
        discussion: """
            Some metrics describe only the server that answers, for example its storage, its network and the resource usage of its virtual \
            machines. The other metrics describe the whole pool.

            For Prometheus, create an account with the role monitor. Then configure Prometheus to scrape /metrics on each server, using \
            that account's token.

              ovm pool metrics
              ovm pool metrics | grep ovm_machines
            """)

    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await ClientSession.run(options) { client, _ in
            print(try await client.metrics(), terminator: "")
        }
    }
}
