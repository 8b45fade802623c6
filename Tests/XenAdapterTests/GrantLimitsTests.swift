import Testing

@testable import XenAdapter

@Suite("The limits of grant tables")
struct GrantLimitsTests {
    private func cause(_ version: String, _ options: String, grants: Int? = nil, mappings: Int? = nil) -> String? {
        do {
            try GrantLimits(version: version, commandLine: options).check(grantFrames: grants, mapTrackFrames: mappings)
            return nil
        } catch { return error.cause }
    }

    @Test("Xen 4.17 allows no more than its boot values, and the refusal names the limit")
    func refuses() {
        #expect(cause("4.17.5", "", grants: 64, mappings: 1_024) == nil)
        #expect(cause("4.17.5", "", grants: 65)?.hasSuffix("at most 64.") == true)
        #expect(cause("4.17.5-pre", "", mappings: 1_025)?.contains("`max_maptrack_frames = 1025`") == true)
        #expect(cause("4.17.5", "gnttab_max_frames=32 gnttab_max_frames=256", grants: 256) == nil)
        #expect(cause("4.17.5", "gnttab_max_frames=0x100", grants: 257)?.hasSuffix("at most 256.") == true)
    }

    @Test("a later Xen takes its boot values only as defaults")
    func allows() { #expect(cause("4.20.4", "gnttab_max_frames=256", grants: 512, mappings: 9_000) == nil) }
}
