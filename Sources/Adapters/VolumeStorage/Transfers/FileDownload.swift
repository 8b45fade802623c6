import SystemBasics
import DiskImages
import Glibc
import OpenSSLTransport
import PoolModel

/// Fetches a file with curl, and hashes it on the way.
struct FileDownload {
    private static let mostRedirects = 5
    private static let mostAddresses = 4
    /// The exit status of curl if it cannot connect, and if it would have to follow a redirect.
    private static let (notConnected, redirected) = (Int32(7), Int32(47))

    let url: String
    let settings: VolumeStorageSettings
    let lane: CopyLane
    let watch: WorkWatch

    /// Writes the file into a draft.
    ///
    /// - Returns: its digest.
    func run(into draft: OpenFile) throws(StorageStop) -> SHA256Digest {
        var url = url
        for _ in 0...Self.mostRedirects {
            guard let host = DownloadAddress.host(in: url) else {
                throw .other(
                    url == self.url
                        ? """
                        The download address is not valid. Write it like https://example.org/debian.iso, without spaces or non-ASCII \
                        characters.
                        """
                        : "The download was redirected to an unsupported address. Download the file to your computer, then upload it.")
            }
            let addresses = try DownloadAddress.addresses(of: host, allowingLocal: settings.allowsLocalDownloads)
            switch try fetch(url, from: addresses.prefix(Self.mostAddresses), into: draft) {
            case .done(let digest): return digest
            case .moved(let target): url = target
            }
        }
        throw .other("The web server redirects the download more than \(Self.mostRedirects) times. Use the final address of the file.")
    }

    private enum Answer {
        case done(SHA256Digest)
        case moved(to: String)
    }

    /// Tries the addresses until one of them answers.
    private func fetch(_ url: String, from addresses: ArraySlice<String>, into draft: OpenFile) throws(StorageStop) -> Answer {
        var last = ""
        for address in addresses {
            let hasher = SHA256Stream()
            var offset: Int64 = 0
            let program = ChildProgram(path: settings.curl, arguments: Self.arguments(time: settings.downloadTime))
            let end = try program.run(input: Self.configuration(url, address), within: settings.downloadTime, watch.stop) {
                (part) throws(StorageStop) in
                try lane.step(to: draft, watch.stop) { () throws(StorageStop) in
                    try draft.write(part, at: offset)
                    return part.count
                }
                hasher.add(part)
                offset += Int64(part.count)
                try watch.advance(to: offset, of: 0)
            }
            // The last line is the address of a redirect; the text before it is curl's error.
            let lines = end.errors.split(separator: "\n", omittingEmptySubsequences: false)
            let target = lines.last.map(String.init) ?? ""
            if end.status == 0 { return .done(hasher.digest) }
            if end.status == Self.redirected, !target.isEmpty { return .moved(to: target) }
            last = lines.dropLast().joined(separator: " ")
            guard end.status == Self.notConnected else { break }
        }
        throw .other("The download failed\(last.isEmpty ? "" : ": \(last)"). Check the address, then try again.")
    }

    /// The options that are not secret. curl follows no redirect by itself, because it would not check the next address.
    private static func arguments(time: Duration) -> [String] {
        [
            // This must be the first one: it ignores the configuration of the user.
            "--disable", "--config", "-", "--silent", "--show-error", "--fail", "--globoff", "--proto", "=http,https", "--noproxy", "*",
            "--location", "--max-redirs", "0", "--connect-timeout", "20", "--max-time", "\(time.components.seconds)",
            // A server that sends less than 1 KiB/s for a minute has stopped.
            "--speed-limit", "1024", "--speed-time", "60", "--write-out", "%{stderr}%{redirect_url}",
        ]
    }

    /// The address may have a password, which must not be in the list of processes.
    private static func configuration(_ url: String, _ address: String) -> String {
        let host = address.contains(":") ? "[\(address)]" : address
        return CurlOption.line("url", url) + "\n" + CurlOption.line("connect-to", "::\(host):") + "\n"
    }
}
