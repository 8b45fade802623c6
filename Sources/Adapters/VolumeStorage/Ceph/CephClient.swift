import AgentPorts
import Glibc
import PoolModel

/// Calls Ceph for one pool. Its processes end with its last copy at the latest.
struct CephClient: Sendable {
    /// The time for work that visits each object of an image.
    static let longTime = Duration.seconds(6 * 3_600)
    static let usualTime: Duration = .seconds(300)

    let login: CephLogin
    private let processes: CephProcesses

    init(_ login: CephLogin, _ settings: VolumeStorageSettings) {
        self.login = login
        processes = CephProcesses(login, settings)
    }

    var images: CephImages { CephImages(client: self) }

    func object(_ name: String) -> CephObject { CephObject(client: self, name: name) }

    func ask(_ request: CephRequest, within time: Duration = CephClient.usualTime, stop: StopSign = StopSign()) -> CephAnswer {
        processes.ask(request, within: time, stop)
    }

    /// Asks the monitors for one of their maps.
    ///
    /// - Parameter daemon: `mon` or `osd`.
    func map(of daemon: String, within time: Duration = CephClient.usualTime) -> CephAnswer {
        ask(.command(json: #"{"prefix": "\#(daemon) dump", "format": "json"}"#), within: time)
    }
}

/// The outcome of a call to Ceph.
struct CephAnswer {
    /// 0 or a value of `errno`. A missing pool is ENXIO, so that nobody takes it for a missing image.
    let code: Int32
    let reason: String
    var output: [UInt8] = []

    /// The output of a monitor as JSON. Ceph 18 can print scores that are no numbers of JSON.
    var json: [UInt8] {
        var text: String = String(decoding: output, as: UTF8.self)
        for score in ["inf", "nan", "-nan"] { text = text.replacing("\":\(score)", with: "\":0") }
        return Array(text.utf8)
    }

    /// - Parameter action: as in "Ceph did not …".
    @discardableResult
    func require(to action: String, allowing harmless: Int32 = 0) throws(StorageStop) -> [UInt8] {
        if code == 0 || code == harmless { return output }
        let message = "Ceph did not \(action) (\(reason)). Check the cluster with `ceph status`, then try again."
        throw .failed(VolumeError(code == ETIMEDOUT ? .interrupted : .other, message))
    }

    func decode<Value: Decodable>(_ type: Value.Type, to action: String) throws(StorageStop) -> Value {
        guard let value = SmallDocument.decode(type, try require(to: action)) else { throw Self.unreadable }
        return value
    }

    static let unreadable = StorageStop.other("The answer of Ceph cannot be read. Install the package ceph-common of Debian 12 or 13.")

    func requireConnection(allowing harmless: Int32 = 0) throws(ConnectionFailure) {
        switch code {
        case 0, harmless: return
        case ENOPKG: throw ConnectionFailure(fault: .clientMissing, detail: "ceph-common")
        case ETIMEDOUT: throw ConnectionFailure(fault: .unreachable)
        // A malformed key is an invalid argument.
        case EACCES, EPERM, EINVAL: throw ConnectionFailure(fault: .denied, detail: reason)
        case ENXIO: throw ConnectionFailure(fault: .notFound)
        default: throw ConnectionFailure(fault: .other, detail: reason)
        }
    }
}
