import PoolModel

@testable import DiskImages

/// libFuzzer calls this function with each input. The machine of an accepted OVF descriptor has values that the pool can store.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzXML(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let envelope: XMLElement
    do { envelope = try XMLReader.read(Array(UnsafeBufferPointer(start: start, count: count))) } catch {
        precondition(error.line >= 1 && !error.reason.isEmpty)
        return 0
    }
    let machine: MachineDescriptor
    do { machine = try MachineDescriptor(envelope) } catch { return 0 }
    precondition((1...PoolLimits.virtualCPUs).contains(machine.virtualCPUs), "\(machine.virtualCPUs) virtual CPUs")
    precondition((0...PoolLimits.interfaces).contains(machine.interfaces), "\(machine.interfaces) interfaces")
    precondition(machine.memory.map { $0.count >= 0 } ?? true, "the memory is negative")
    precondition(machine.disks.allSatisfy { $0.bytes ?? 0 >= 0 }, "the size of a disk is negative")
    return 0
}
