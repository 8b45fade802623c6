@testable import DiskImages

/// libFuzzer calls this function with each input: a .vmx file, and the descriptor of its disks.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzVMX(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    FuzzedPackage.read(start, count, as: .vmx)
    return 0
}
