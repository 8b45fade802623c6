@testable import DiskImages

/// libFuzzer calls this function with each input: an OVF descriptor.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzXML(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    FuzzedPackage.read(start, count, as: .ovf)
    return 0
}
