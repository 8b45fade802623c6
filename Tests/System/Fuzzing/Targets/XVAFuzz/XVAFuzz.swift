@testable import DiskImages

/// libFuzzer calls this function with each input: a whole XVA file.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzXVA(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    do {
        FuzzedPackage.check(try XVAArchive.read(FuzzedPackage.archive(start, count), while: { true }) { XXHash.of($0) != UInt64($1) })
    } catch { return 0 }
    return 0
}
