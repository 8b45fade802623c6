import Foundation
import ServerEnvironment
import Testing
import XenAdapter

struct HotplugScriptTests {
    @Test("a script that fails or is killed detaches its loop device", arguments: ["true", "kill -KILL $$"])
    func detaches(fault: String) throws {
        let programs = """
            exec 3>&1
            xenstore-read() { echo w/bin/bash; }
            xenstore-write() { true; }
            losetup() {
              [ "$1" != --detach ] || { echo "$2" >&3; return; }
              # A device without the mark would be open to udev and LVM.
              [[ $* == *" --sizelimit \(GuestBlockDevices.loopMark) "* ]] || return 1
              \(fault)
              echo /dev/loop-absent
            }

            """
        let (process, pipe) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/bash")
        process.arguments = ["-c", programs + HotplugScript.text, "script", "add"]
        process.standardOutput = pipe
        process.standardError = FileHandle.nullDevice
        try process.run()
        let detached = try pipe.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        #expect(String(decoding: detached, as: UTF8.self) == "/dev/loop-absent\n")
    }
}
