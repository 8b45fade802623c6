import PoolModel
import Testing

@testable import SelfTests

@Suite("The mark of a self-test")
struct SelfTestMarkTests {
    @Test("is found again in the names of a run's objects, and in those that the pool derives from them")
    func readsNames() {
        let mark = SelfTestMark(newOn: ServerID(17))

        #expect(SelfTestMark(name: mark.name("guest1")) == mark)
        #expect(SelfTestMark(name: mark.name("guest1") + "-s812-disk1")?.server == ServerID(17))
        #expect(!SelfTestMark(newOn: ServerID(17)).isIn(mark.name("guest1")))
    }

    @Test(
        "is not in a name that people would choose",
        arguments: [
            "self-test", "self-test-1", "self-test-1-web", "self-test-1-0123456789ab", "self-test-1-0123456789-a",
            "self-test-01-0123456789ab-a", "self-test-1-0123456789xy-a", "my-self-test-1-0123456789ab-a",
        ])
    func ignoresOtherNames(name: String) { #expect(SelfTestMark(name: name) == nil) }
}
