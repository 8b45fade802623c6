import AgentPorts

/// One file that consists of parts of other files, with zeros between them: a split disk, a sparse file, or the blocks of an XVA disk.
struct JoinedBytes: ByteSource {
    /// Parts of the same length that follow each other here, and have the same distance in their file.
    private struct Run {
        let offset: Int64
        let file: Int
        let origin: Int64
        let length: Int64
        var count: Int64 = 1
        var distance: Int64 = 0

        var end: Int64 { offset + length * count }
    }

    /// 64 PiB. Sums of two such numbers cannot overflow.
    static let longest: Int64 = 1 << 56

    private(set) var length: Int64 = 0
    private var files: [ForeignBytes] = []
    private var runs: [Run] = []

    /// The number of separate stretches of data. The memory grows with it.
    var fragments: Int { runs.count }

    /// Adds a whole file.
    mutating func append(_ file: ForeignBytes) throws(VolumeError) {
        files.append(file)
        try append(file.length, at: 0)
    }

    /// Chooses the file from which `append(_:at:)` takes its bytes.
    mutating func use(_ file: ForeignBytes) { files.append(file) }

    /// Adds a part of the file that was chosen last.
    mutating func append(_ count: Int64, at origin: Int64) throws(VolumeError) {
        guard let file = files.last else { preconditionFailure("no file was chosen") }
        _ = try file.part(at: origin, length: count, name: file.name)
        let offset = length
        try appendZeros(count, of: file)
        guard count > 0 else { return }
        if var run = runs.last, run.file == files.count - 1, run.end == offset, run.length == count, origin > run.origin {
            if run.count == 1 { run.distance = origin - run.origin }
            if origin == run.origin + run.count * run.distance {
                run.count += 1
                runs[runs.count - 1] = run
                return
            }
        }
        runs.append(Run(offset: offset, file: files.count - 1, origin: origin, length: count))
    }

    /// - Parameter file: the file that asks for these zeros.
    mutating func appendZeros(_ count: Int64, of file: ForeignBytes) throws(VolumeError) {
        guard (0...Self.longest - length).contains(count) else { throw file.isIncomplete }
        length += count
    }

    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(count)
        while bytes.count < count {
            let (here, wanted) = (offset + Int64(bytes.count), Int64(count - bytes.count))
            let run = run(from: here)
            guard let run, run.offset <= here else {
                bytes += repeatElement(0, count: Int(min(wanted, (run?.offset ?? length) - here)))
                continue
            }
            let place = (here - run.offset).quotientAndRemainder(dividingBy: run.length)
            bytes += try files[run.file].bytes(
                at: run.origin + place.quotient * run.distance + place.remainder, count: Int(min(wanted, run.length - place.remainder)))
        }
        return bytes
    }

    func data(from offset: Int64) -> Range<Int64>? { run(from: offset).map { max(offset, $0.offset)..<$0.end } }

    /// The first run that ends behind `offset`.
    private func run(from offset: Int64) -> Run? {
        var (low, high) = (0, runs.count)
        while low < high {
            let middle = (low + high) / 2
            if runs[middle].end > offset { high = middle } else { low = middle + 1 }
        }
        return low < runs.count ? runs[low] : nil
    }
}
