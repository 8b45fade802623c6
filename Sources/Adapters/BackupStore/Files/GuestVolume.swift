/// The place of a guest's file system: a whole disk, a partition or a logical volume.
struct GuestVolume: Sendable {
    struct Place: Equatable {
        /// The position of the disk in the manifest.
        let disk: Int
        var offset: Int64
    }

    /// The stripes take turns with `chunkBytes` each. All numbers are below 2^50.
    struct Segment {
        let bytes: Int64
        let chunkBytes: Int64
        let stripes: [Place]
    }

    let name: String
    let bytes: Int64
    /// Empty for a logical volume that cannot be read.
    let segments: [Segment]

    /// The place of a byte, and the number of bytes that follow each other from there.
    func locate(_ position: Int64) -> (place: Place, length: Int64)? {
        var rest = position
        for segment in segments {
            guard rest < segment.bytes else {
                rest -= segment.bytes
                continue
            }
            let chunk = rest.quotientAndRemainder(dividingBy: segment.chunkBytes)
            let row = chunk.quotient.quotientAndRemainder(dividingBy: Int64(segment.stripes.count))
            var place = segment.stripes[Int(row.remainder)]
            place.offset += row.quotient * segment.chunkBytes + chunk.remainder
            return (place, min(segment.chunkBytes - chunk.remainder, segment.bytes - rest))
        }
        return nil
    }
}

extension GuestVolume {
    init(name: String, bytes: Int64, at place: Place) {
        self.init(name: name, bytes: bytes, segments: [Segment(bytes: bytes, chunkBytes: bytes, stripes: [place])])
    }
}
