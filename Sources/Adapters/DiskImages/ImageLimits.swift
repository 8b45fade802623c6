/// Limits for work on files that came from outside.
package struct ImageLimits: Hashable, Sendable {
    /// The time in which qemu-img must describe an image. A sound image takes a few milliseconds.
    package var inspection: Duration = .seconds(30)
    /// The time in which a conversion must advance by one percent, for each percent of the disk at the slowest speed that counts as work.
    package var pause: Duration = .seconds(600)
    package var slowestMebibytesPerSecond = 1
    /// The smallest slice of a disk that one program converts. The start of a program must not matter beside the time for its slice.
    package var sliceMebibytes = 128

    /// The bytes that decompressors may produce for a package, besides 4,096 for each byte of it.
    package var decompressedBytes: Int64 = 16 << 30

    package init() {}

    /// The longest time without progress.
    func timeout(forDiskOf mebibytes: Int) -> Duration { pause + .seconds(mebibytes / 100 / max(1, slowestMebibytesPerSecond)) }
}
