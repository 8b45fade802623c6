import PoolModel

// Upper estimates of the size of commands about storage, in bytes.

extension VolumeDefinition {
    var textBytes: Int { name.text.utf8.count + origin.textBytes + 256 }
}

extension VolumeOrigin {
    fileprivate var textBytes: Int {
        switch self {
        case .empty, .copy, .upload: 256
        case .download(let url, _): url.utf8.count + 64
        case .imported(_, let member): member.utf8.count + 256
        case .firstBoot(let settings): settings.textBytes
        case .adopted(let file), .restored(let file, _): file.utf8.count + 24
        }
    }
}

extension FirstBoot {
    fileprivate var textBytes: Int {
        let addresses = [hostName, address ?? "", gateway ?? ""] + nameServers
        return (keys + addresses).reduce(0) { $0 + $1.utf8.count + 8 }
    }
}

extension StorageOperationResult {
    var textBytes: Int {
        switch self {
        case .done(let findings):
            (findings.contents?.members ?? []).reduce((findings.contents?.machine?.name.utf8.count ?? 0) + 256) {
                $0 + $1.name.utf8.count + 64
            }
        case .failed(let cause): cause.utf8.count + 64
        case .cancelled: 64
        }
    }
}
