import NetworkPorts
import PoolModel
import PoolStateMachine
import Testing

@testable import Networks

@Suite struct TunnelPlanTests {
    @Test("the plan is encrypted from format 2 on, also without a peer", arguments: [1, 2])
    func followsFormat(format: Int) throws {
        var parts = PoolStateParts()
        parts.formatVersion = format

        let plan = NetworkPlan(of: ServerID(1), try PoolState(restoring: parts))

        let expected: TunnelPlan? = format == 2 ? TunnelPlan(own: ServerID(1), peers: []) : nil
        #expect(plan.encryption == expected)
    }
}
