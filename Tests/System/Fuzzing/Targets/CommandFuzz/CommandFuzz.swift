import FuzzedPool

private let fuzzer = LogFuzzer(wantsReports: false)

/// libFuzzer calls this function before it reads the seeds.
@_cdecl("LLVMFuzzerInitialize")
package func prepare() -> CInt {
    fuzzer.run([])
    return 0
}

/// Each input is a command of an operator. A committed entry that crashes `apply` would end all agents at each start.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    fuzzer.run(Array(UnsafeBufferPointer(start: start, count: count)))
    return 0
}

@_cdecl("LLVMFuzzerCustomMutator")
package func mutate(_ start: UnsafeMutablePointer<UInt8>, _ size: Int, _ limit: Int, _ seed: UInt32) -> Int {
    ProtobufMutator.mutate(start, size, limit, seed: seed)
}
