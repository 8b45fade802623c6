import Glibc

/// The file with the slots, through NFS version 3 (RFC 1813).
struct NFS3File: SlotFile {
    private enum Procedure: UInt32 {
        case getAttributes = 1
        case lookUp = 3
        case read = 6
        case write = 7
    }

    private static let attributesSize = 84
    private static let fileNumberOffset = 52
    private static let fileSync: UInt32 = 2

    private let connection: RPCConnection
    private var handle: [UInt8]

    init(_ address: NFSAddress) throws(SlotFault) {
        handle = try Self.mount(address)
        connection = try RPCConnection(host: address.host, port: address.port, program: 100_003, version: 3)
        for name in address.names {
            var reply = try call(.lookUp) { $0.add(text: name) }
            handle = try reply.opaque()
        }
    }

    /// Asks the port mapper for the mount service (GETPORT), and that service for the handle of the export (MNT).
    private static func mount(_ address: NFSAddress) throws(SlotFault) -> [UInt8] {
        let program: UInt32 = 100_005
        let mapper = try RPCConnection(host: address.host, port: 111, program: 100_000, version: 2)
        var port = try mapper.call(3) { $0.add(program, 3, UInt32(IPPROTO_TCP), 0) }
        let service = try RPCConnection(host: address.host, port: port.word(), program: program, version: 3)
        var reply = try service.call(1) { $0.add(text: address.export) }
        try reply.expectSuccess()
        return try reply.opaque()
    }

    func number() throws(SlotFault) -> UInt64 {
        var reply = try call(.getAttributes) { _ in }
        try reply.skip(Self.fileNumberOffset)
        return try reply.long()
    }

    func read(_ count: Int, at offset: Int) throws(SlotFault) -> [UInt8] {
        var reply = try call(.read) {
            $0.add(long: UInt64(offset))
            $0.add(UInt32(count))
        }
        try reply.skipOptional(Self.attributesSize)
        // The count, and the flag for the end of the file.
        try reply.skip(8)
        try reply.expect(UInt32(count))
        return try reply.fixed(count)
    }

    func write(_ block: [UInt8], at offset: Int) throws(SlotFault) {
        var reply = try call(.write) {
            $0.add(long: UInt64(offset))
            $0.add(UInt32(block.count), Self.fileSync)
            $0.add(opaque: block)
        }
        // The attributes before and after the write.
        try reply.skipOptional(24)
        try reply.skipOptional(Self.attributesSize)
        try reply.expect(UInt32(block.count), Self.fileSync)
    }

    private func call(_ procedure: Procedure, _ addArguments: (inout XDRWriter) -> Void) throws(SlotFault) -> XDRReader {
        var reply = try connection.call(procedure.rawValue) {
            $0.add(opaque: handle)
            addArguments(&$0)
        }
        try reply.expectSuccess()
        return reply
    }
}
