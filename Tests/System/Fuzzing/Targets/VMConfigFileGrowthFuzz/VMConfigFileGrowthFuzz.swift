import VMConfigFile

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The lengths of the tested texts, in bytes. The first one fits into a single string, so the readers for strings are tested too. The
/// second one is four times as long.
private let grownBytes = [65_000, 262_144]

/// The limit on processor time for one text, in nanoseconds. Linear work needs about 10 ms, and quadratic work needs seconds.
private let allowance = 400_000_000

/// The separator between the parts of an input. No accepted text contains this byte.
private let separator: UInt8 = 0x1F

/// libFuzzer calls this function with each input. An input has a start, a middle and an end. The middle is repeated until the text is long.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzVMConfigFileGrowth(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let parts = UnsafeBufferPointer(start: start, count: count).split(separator: separator, maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3, !parts[1].isEmpty else { return 0 }
    for length in grownBytes {
        var bytes = Array(parts[0])
        while bytes.count + parts[1].count + parts[2].count <= length { bytes += parts[1] }
        bytes += parts[2]
        let begun = processorTime()
        readAndWrite(bytes)
        let taken = processorTime() - begun
        precondition(taken < allowance, "\(bytes.count) bytes took \(taken / 1_000_000) ms of processor time")
    }
    return 0
}

/// Reads the text, and also writes it in all forms. All of this must take linear time.
private func readAndWrite(_ bytes: [UInt8]) {
    do {
        let configuration = try DomainConfigurationText.parse(bytes: bytes, file: "fuzz.cfg")
        precondition(!configuration.canonicalText().isEmpty && !configuration.summaryText().isEmpty)
    } catch {
        precondition(error.message.utf8.count < 4_096, "a message of \(error.message.utf8.count) bytes")
    }
}

/// The processor time of this thread, in nanoseconds. Other programs hardly change it.
private func processorTime() -> Int {
    var time = timespec()
    precondition(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0, "the clock of the thread cannot be read")
    return time.tv_sec * 1_000_000_000 + time.tv_nsec
}
