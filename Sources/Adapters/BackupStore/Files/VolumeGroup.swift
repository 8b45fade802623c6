/// A volume group of a guest, from the text that `pvck --dump metadata` prints.
struct VolumeGroup {
    /// Each key repeats the names of its sections, so the keys of a forged text could be 500 times as large as that text.
    private static let keyBytes = 2 << 20

    let name: String
    /// The words of each value, by a path such as `physical_volumes/pv0/id`.
    private var values: [String: [String]] = [:]
    private var volumeNames: Set<String> = []

    init(_ text: [UInt8]) {
        var sections: [String] = []
        var group = ""
        var key = ""
        var room = Self.keyBytes
        for line in text.split(separator: 0x0A) where sections.count < 8 {
            let words = line.split { " \t\",[]".utf8.contains($0) }.map { ToolOutput.name($0.prefix(128)) }
            if words.count == 2, words[1] == "{" {
                if sections.isEmpty { group = words[0] }
                if sections.last == "logical_volumes" { volumeNames.insert(words[0]) }
                sections.append(words[0])
            } else if words == ["}"] {
                _ = sections.popLast()
                if sections.isEmpty { break }
            } else if words.count >= 2, words[1] == "=" {
                key = (sections.dropFirst() + [words[0]]).joined(separator: "/")
                room -= key.utf8.count
                if room < 0 { break }
                values[key] = Array(words.dropFirst(2))
            } else {
                values[key]?.append(contentsOf: words)
            }
        }
        name = group
    }

    var identity: String { values["id"]?.first ?? "" }
    /// Each physical volume has a copy of the text. The copy with the highest number is valid.
    var sequence: Int64 { number("seqno") ?? 0 }

    /// The logical volumes, with the names that they have in `/dev/mapper`.
    ///
    /// - Parameters:
    ///   - physical: the beginnings of the physical volumes, by UUID.
    ///   - groups: all groups of the guest. If another one has this name, the names of the volumes end with `@` and the group's UUID.
    func volumes(on physical: [String: GuestVolume.Place], among groups: [VolumeGroup] = []) -> [GuestVolume] {
        let suffix: String = groups.contains { $0.name == name && $0.identity != identity } ? "@\(identity)" : ""
        return volumeNames.sorted().filter { values["logical_volumes/\($0)/status"]?.contains("VISIBLE") == true }.prefix(256).map {
            volume in
            let segments = segments(of: "logical_volumes/\(volume)", physical) ?? []
            let whole = [name, volume].map { $0.replacing("-", with: "--") }.joined(separator: "-")
            return GuestVolume(name: whole + suffix, bytes: segments.reduce(0) { $0 + $1.bytes }, segments: segments)
        }
    }

    /// Nil unless all segments are linear or striped, and the backup has all of their disks.
    private func segments(of volume: String, _ physical: [String: GuestVolume.Place]) -> [GuestVolume.Segment]? {
        guard let count = number("\(volume)/segment_count"), let extent = number("extent_size", times: 512) else { return nil }
        var segments: [GuestVolume.Segment] = []
        var end: Int64 = 0
        for index in 0..<count {
            let path = "\(volume)/segment\(index + 1)"
            guard values["\(path)/type"] == ["striped"], number("\(path)/start_extent", times: extent) == end,
                let bytes = number("\(path)/extent_count", times: extent), let words = values["\(path)/stripes"],
                (2...256).contains(words.count), let chunk = words.count == 2 ? bytes : number("\(path)/stripe_size", times: 512),
                chunk > 0
            else { return nil }
            var stripes: [GuestVolume.Place] = []
            for position in stride(from: 1, to: words.count, by: 2) {
                let device = "physical_volumes/\(words[position - 1])"
                guard let uuid = values["\(device)/id"]?.first, var place = physical[uuid],
                    let start = number("\(device)/pe_start", times: 512), let offset = ToolOutput.number(words[position], times: extent)
                else { return nil }
                place.offset += start + offset
                stripes.append(place)
            }
            segments.append(GuestVolume.Segment(bytes: bytes, chunkBytes: chunk, stripes: stripes))
            end += bytes
        }
        return segments
    }

    private func number(_ key: String, times factor: Int64 = 1) -> Int64? { ToolOutput.number(values[key]?.first, times: factor) }
}
