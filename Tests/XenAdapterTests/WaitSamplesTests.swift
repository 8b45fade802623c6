import Testing

@testable import XenAdapter

@Suite("The estimate of the time that virtual CPUs wait")
struct WaitSamplesTests {
    @Test("each waiting CPU counts for the pause before the sample, except in the first sample of a domain")
    func adds() {
        var samples = WaitSamples()

        samples.add([1: 2, 2: 0, 3: 0], after: .seconds(5))
        samples.add([1: 2, 2: 0, 3: 1], after: .seconds(1))
        samples.add([1: 1, 2: 0], after: .milliseconds(250))

        #expect(samples.times == [1: .milliseconds(2_250), 2: .zero])
    }

    @Test("the samples are frequent only for a while after a CPU has waited")
    func pauses() {
        var samples = WaitSamples()
        var pauses = [samples.pause]

        for (waiting, pause) in [(0, 5), (1, 1), (0, 14), (0, 1)] {
            samples.add([1: waiting], after: .seconds(pause))
            pauses.append(samples.pause)
        }

        #expect(pauses == [.seconds(5), .seconds(1), .milliseconds(250), .milliseconds(250), .seconds(1)])
    }
}
