import AgentPorts
import PoolModel
import Testing

@testable import AgentRuntime

struct VolumeActivationTests {
    @Test("only the new and single writer of a disk bars the others", arguments: DiskAccess.allCases)
    func barsRarely(access: DiskAccess) {
        let isBarring = VolumeActivation.use(of: access, isNewWriter: true) == .start

        #expect(isBarring == (access == DiskAccess.write))
        #expect(VolumeActivation.use(of: access, isNewWriter: false) != .start)
        #expect((VolumeActivation.use(of: access, isNewWriter: false) == .reboot) == isBarring)
        #expect(VolumeActivation.use(of: access, isNewWriter: false, isArriving: true) != .reboot)
    }
}
