import Foundation
import Glibc
import PoolModel

@testable import VolumeStorage

/// A program that answers like `lvm`, for the volume group `vg0` with the thin pool `thin`. Its volumes are files.
///
/// The answers were recorded from LVM 2.03.16 on Linux 6.1. See DESIGN.md of VolumeStorage.
final class StandInLVM: Sendable {
    let folder: TemporaryFolder
    var program: String { folder.path + "/lvm" }

    /// - Parameters:
    ///   - used: the full part of the thin pool, in percent.
    ///   - clearsNewBlocks: the property `zero` of the thin pool.
    init(used: String = "10.00", clearsNewBlocks: Bool = true) throws {
        folder = try TemporaryFolder()
        for name in ["vg0", "volumes"] {
            try FileManager.default.createDirectory(atPath: "\(folder.path)/\(name)", withIntermediateDirectories: false)
        }
        write("1073741824||\(used)|", to: folder.path + "/volumes/thin")
        write(Self.text.replacing("ZERO", with: clearsNewBlocks ? "1" : "0"), to: program)
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: program)
    }

    /// While `body` runs, each command waits.
    func holding<Value>(_ body: () async -> Value) async -> Value {
        let gate = folder.path + "/gate"
        precondition(mkfifo(gate, 0o600) == 0, "the gate exists already")
        let result = await body()
        let descriptor = open(gate, O_RDWR)
        unlink(gate)
        _ = Glibc.write(descriptor, "\n", 1)
        close(descriptor)
        return result
    }

    var place: RepositoryPlace { RepositoryPlace(kind: .thinPool, location: "vg0/thin", identity: Scene.identity) }
    func volume(_ name: String, number: UInt64 = 1) -> VolumePlace { VolumePlace(repository: place, file: name, label: label(number)) }
    func settings(_ settings: inout VolumeStorageSettings) { (settings.lvm, settings.devices) = (program, folder.path) }

    /// The commands that changed something, in order.
    var changes: [String] {
        (read(folder.path + "/log") ?? "").split(separator: "\n").map(String.init).filter { !$0.hasPrefix("lvs ") }
    }
    var volumes: [String] { ((try? FileManager.default.contentsOfDirectory(atPath: folder.path + "/vg0")) ?? []).sorted() }

    private static let text = #"""
        #!/bin/bash
        here=${0%/*}
        [ ! -p "$here/gate" ] || read -r < "$here/gate"
        # Each command ends with its settings.
        [ "${*: -2:1}" != --config ] || set -- "${@:1:$#-2}"
        echo "$*" >> "$here/log"
        command=$1
        shift
        if [ "$command" = lvs ]; then
          rows=
          for file in "$here"/volumes/.[!.]* "$here"/volumes/*; do
            [ -e "$file" ] || continue
            IFS='|' read -r bytes tags used pool < "$file"
            rows+="${rows:+,}{\"lv_name\":\"${file##*/}\", \"lv_size\":\"$bytes\", \"data_percent\":\"$used\", \"lv_tags\":\"$tags\","
            rows+=" \"lv_time\":\"1797757214\", \"pool_lv\":\"$pool\", \"zero\":\"ZERO\"}"
          done
          echo "{\"report\": [{\"lv\": [$rows]}]}"
          exit 0
        fi
        name= size=0 added= removed= words=()
        while [ $# -gt 0 ]; do
          case $1 in
            --name) name=$2; shift ;;
            --size | --virtualsize) size=${2%b}; shift ;;
            --addtag) added+=${added:+,}$2; shift ;;
            --deltag) removed+=$2$'\n'; shift ;;
            --type | --thinpool | --setactivationskip | --permission) shift ;;
            --yes) ;;
            *) words+=("$1") ;;
          esac
          shift
        done
        # LVM gives space in extents of 4 MiB.
        size=$(((size + 4194303) / 4194304 * 4194304))
        volume=${words[0]#vg0/}
        fail() { echo "  $1" >&2; exit 5; }
        need() { [ -e "$here/volumes/$1" ] || fail "Failed to find logical volume \"vg0/$1\""; }
        case $command in
          lvcreate)
            if [ "$volume" = vg0 ]; then
              truncate -s "$size" "$here/vg0/$name"
            else
              need "$volume"
              cp --sparse=always "$here/vg0/$volume" "$here/vg0/$name"
              IFS='|' read -r size _ < "$here/volumes/$volume"
            fi
            echo "$size|$added|0.00|thin" > "$here/volumes/$name"
            ;;
          lvchange)
            need "$volume"
            IFS='|' read -r bytes tags used pool < "$here/volumes/$volume"
            tags=$(tr ',' '\n' <<< "$tags,$added" | grep -vxF "${removed}none" | grep . | paste -sd,)
            echo "$bytes|$tags|$used|$pool" > "$here/volumes/$volume"
            ;;
          lvextend)
            need "$volume"
            IFS='|' read -r bytes tags used pool < "$here/volumes/$volume"
            [ "$size" -gt "$bytes" ] || fail "New size ($((size >> 22)) extents) matches existing size ($((bytes >> 22)) extents)."
            truncate -s "$size" "$here/vg0/$volume"
            echo "$size|$tags|$used|$pool" > "$here/volumes/$volume"
            ;;
          lvrename)
            [ ! -e "$here/volumes/${words[2]}" ] || fail "Logical Volume \"${words[2]}\" already exists in volume group \"vg0\""
            for part in volumes vg0; do mv "$here/$part/${words[1]}" "$here/$part/${words[2]}"; done
            ;;
          lvremove)
            need "$volume"
            rm "$here/volumes/$volume" "$here/vg0/$volume"
            ;;
        esac

        """#
}
