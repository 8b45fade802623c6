import PoolModel
import Testing
import XenAdapter

@Suite("The CPU baseline in libxl's structure")
struct FeatureMaskTests {
    private func features(_ names: String...) throws -> ProcessorFeatures {
        var words = [UInt32](repeating: 0, count: ProcessorFeature.wordCount)
        for feature in ProcessorFeature.capabilities + ProcessorFeature.warnings where names.contains(feature.name) {
            words[feature.word] |= feature.mask
        }
        return try #require(ProcessorFeatures(words: words))
    }

    @Test(
        "the mask keeps the bits that the vm.cfg hides, overrides those that it sets, and reaches the MSR",
        arguments: ["'host,sse3=0,pclmulqdq=1'", "['1:ecx=xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx10']"])
    func merges(value: String) throws {
        var plan = try Scene.plan("cpuid = \(value)")
        let own = try features("sse3", "pclmulqdq", "rdcl-no")
        let mask = FeatureMask(from: own, to: own.levelled(with: try features("sse3", "rsba")), for: plan)
        plan.platform.featureMask = mask

        let policy = try Scene.libxl(plan)["b_info"]["cpuid"]

        #expect(policy["cpuid"][0]["ecx"].text == String(repeating: "x", count: 30) + "00")
        #expect(policy["msr"][0]["policy"].text == String(repeating: "x", count: 61) + "1x0")
        #expect(plan.warnings.map(\.key) == ["cpuid"])
    }

    @Test("the mask keeps libxl's own choices, and is empty among equal servers")
    func restates() throws {
        var plan = try Scene.plan("pae = 0; nestedhvm = 1", type: .hvm)
        let own = try features("fpu", "avx", "eibrs", "rrsba")
        let none = FeatureMask(from: own, to: own, for: plan)
        let mask = FeatureMask(from: own, to: own.levelled(with: try features("fpu")), for: plan)
        plan.platform.featureMask = mask

        #expect(none.restated.isEmpty && none.hidden.isEmpty && none.added.isEmpty)
        #expect(mask.hidden == ["avx", "eibrs"] && mask.added == ["rsba"])
        #expect(try Scene.libxl(plan)["b_info"]["cpuid"]["cpuid"][0]["edx"].text == "xxx1xxxxxxxxxxxxxxxxxxxxx0xxxxxx")
        #expect(try Scene.libxl(plan)["b_info"]["cpuid"]["cpuid"][0]["ecx"].text == "xxx0xxxxxxxxxxxxxxxxxxxxxx1xxxxx")
    }
}
