import DiskImages

/// Writes a disk as a qcow2 image. It reads most of the data only once, and never reads the image.
struct QCOW2Export {
    /// The clusters of which only the first bytes are looked at, before they count as data.
    private static let sampledClusters: Int = 16
    private static let sampleBytes: Int = 4_096

    let disk: ExportedDiskReader
    let output: ImageOutput
    let watch: WorkWatch

    /// - Parameter requireSpace: gets the bytes of the data, before the first one is written.
    func run(requireSpace: (Int64) throws(StorageStop) -> Void) throws(StorageStop) {
        let layout: QCOW2Layout = try findData()
        let total: Int64 = Int64(layout.dataClusters * QCOW2Layout.clusterBytes)
        try requireSpace(total)
        try layout.writeTables { (bytes) throws(StorageStop) in try output.append(bytes) }
        var next: Int = 0
        while let run: Range<Int> = layout.run(from: next, most: 2 * Self.sampledClusters) {
            try output.append(try disk.read(run))
            try watch.advance(to: output.length, of: total)
            next = run.upperBound
        }
    }

    /// The tables come first, so the clusters with data must be known. A mebibyte that begins with data is taken as it is.
    private func findData() throws(StorageStop) -> QCOW2Layout {
        var layout: QCOW2Layout = QCOW2Layout(diskBytes: disk.diskBytes)
        try disk.forEachRun(ofAtMost: Self.sampledClusters) { (run) throws(StorageStop) in
            let isZero: Bool = ExportedDiskReader.unitsWithData(in: try disk.read(Self.sampleBytes, from: run.lowerBound)).isEmpty
            let found: [Int] = isZero ? ExportedDiskReader.unitsWithData(in: try disk.read(run)) : Array(0..<run.count)
            for index in found { layout.add(cluster: run.lowerBound + index) }
        }
        return layout
    }
}
