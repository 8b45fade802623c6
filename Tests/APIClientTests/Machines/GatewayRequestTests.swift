import APIDocuments
import Foundation
import Testing

@testable import APIClient

@Suite("The request that changes a gateway")
struct GatewayRequestTests {
    @Test("only a request that needs data format 2 has its key", arguments: [false, true], [false, true])
    func omitsNeedlessKey(wantsNone: Bool, hasNone: Bool) throws {
        let text = #"{"mac": "02:00:00:00:00:01", "bridge": "inner", "rateKbps": 1, "noGateway": \#(hasNone)}"#
        let interface = try APIJSON.decode(MachineInterfaceDocument.self, from: Data(text.utf8))
        var request = ChangeInterfaceRequest()
        request.gateways = []
        request.noGateway = wantsNone

        let sent = request.fitted(to: [interface])

        let expected: Bool? = wantsNone || hasNone ? wantsNone : nil
        #expect(sent.noGateway == expected && sent.gateways == [])
    }
}
