@testable import DiskImages

/// libFuzzer calls this function with each input: the vm.cfg of a template.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzOracleTemplate(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    FuzzedPackage.read(start, count, as: .oracle)
    return 0
}
