import AgentPorts
import DiskImages
import Dispatch
import Glibc
import ServerEnvironment
import Synchronization

/// Writes a disk as the compressed VMDK image of an OVA file. Several processors compress, and this thread reads and writes.
struct VMDKExport {
    /// Some grains that follow each other on the disk.
    private final class Batch: Sendable {
        let firstGrain: Int
        private let done: DispatchSemaphore = DispatchSemaphore(value: 0)
        private let result: Mutex<Result<[VMDKStream.Grain], VolumeError>> = Mutex(.success([]))

        init(firstGrain: Int) { self.firstGrain = firstGrain }

        func compress(_ bytes: [UInt8]) {
            let size: Int = VMDKStream.grainBytes
            let grains: Result<[VMDKStream.Grain], VolumeError> = bytes.withUnsafeBytes { buffer in
                Result { () throws(VolumeError) in
                    try ExportedDiskReader.unitsWithData(in: bytes).map { (index) throws(VolumeError) in
                        let data: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: buffer[index * size..<(index + 1) * size])
                        return try VMDKStream.Grain(number: firstGrain + index, data: data)
                    }
                }
            }
            result.withLock { $0 = grains }
            done.signal()
        }

        func wait() throws(VolumeError) -> [VMDKStream.Grain] {
            done.wait()
            return try result.withLock { $0 }.get()
        }
    }

    private static let grainsOfBatch: Int = 32
    /// Each thread has one batch in work and one that waits, and Domain-0 has little memory.
    private static let threadCount: Int = min(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))), 4)

    let disk: ExportedDiskReader
    let output: ImageOutput
    let watch: WorkWatch

    func run() throws(StorageStop) {
        let threads: CallThreads = CallThreads(name: "ovm.compress", most: Self.threadCount, mostWaiting: 2 * Self.threadCount)
        var stream: VMDKStream = VMDKStream(diskBytes: disk.diskBytes)
        var batches: [Batch] = []
        try output.append(stream.beginning)
        try disk.forEachRun(ofAtMost: Self.grainsOfBatch) { (run) throws(StorageStop) in
            if batches.count >= 2 * Self.threadCount { try write(batches.removeFirst(), to: &stream) }
            let bytes: [UInt8] = try disk.read(run)
            let batch: Batch = Batch(firstGrain: run.lowerBound)
            let isAccepted: Bool = threads.submit {
                // In Linux this lowers only the calling thread. Device models and the lease holder have precedence.
                _ = nice(max(0, 10 - nice(0)))
                batch.compress(bytes)
            }
            if !isAccepted { batch.compress(bytes) }
            batches.append(batch)
        }
        for batch in batches { try write(batch, to: &stream) }
        try append { () throws(VolumeError) in try stream.end() }
    }

    private func write(_ batch: Batch, to stream: inout VMDKStream) throws(StorageStop) {
        try append { () throws(VolumeError) in try stream.add(try batch.wait()) }
        try watch.advance(to: Int64(batch.firstGrain * VMDKStream.grainBytes), of: disk.diskBytes)
    }

    private func append(_ make: () throws(VolumeError) -> [UInt8]) throws(StorageStop) {
        let bytes: [UInt8]
        do throws(VolumeError) { bytes = try make() } catch { throw .failed(error) }
        try output.append(bytes)
    }
}
