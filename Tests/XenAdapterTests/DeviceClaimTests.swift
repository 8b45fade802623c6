import CXenLight
import PoolModel
import Testing

@testable import XenAdapter

@Suite("The domains that keep a claim on a device")
struct DeviceClaimTests {
    @Test("a living guest keeps the claim of its UUID, but Domain-0 keeps none")
    func ignoresDomainZero() {
        let zeros = UniqueIdentifier(high: 0, low: 0)
        var info = libxl_dominfo()

        let byDomainZero = XenHypervisor.keepsClaim(info, of: zeros)
        info.domid = 1
        let byGuest = XenHypervisor.keepsClaim(info, of: zeros)
        let byOtherGuest = XenHypervisor.keepsClaim(info, of: Scene.uuid)
        info.dying = true
        let byDyingGuest = XenHypervisor.keepsClaim(info, of: zeros)

        #expect(byGuest)
        #expect(!byDomainZero)
        #expect(!byOtherGuest)
        #expect(!byDyingGuest)
    }
}
