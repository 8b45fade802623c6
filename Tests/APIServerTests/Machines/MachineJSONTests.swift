import APIDocuments
import Foundation
import Testing

@testable import APIServer

@Suite("The JSON of lists of virtual machines")
struct MachineJSONTests {
    /// Has a value in each field, and texts that JSON must escape.
    private static let full = #"""
        {"asksForDisplay": true, "disks": [{"device": "C", "isCDROM": true, "isReadOnly": true}], "interfaces": [],
         "autostart": true, "cause": "A \"b\"\n\\ /ä\u0001", "configuration": "c", "configurationVersion": "d", "epoch": 1, "group": "e",
         "id": 18446744073709551615, "savedState": {"server": "f"}, "intent": "g", "leftoversOn": ["h", "i"], "locked": false,
         "migration": {"to": "j", "isLive": true}, "name": "k", "blockedReason": "l", "operations": [], "owner": "m", "preferredServers": ["n"],
         "requirements": {"diskPaths": ["/o"], "domainType": "p", "maximumMemoryMiB": 2, "maximumVirtualCPUs": 3, "memoryMiB": 4,
           "interfaces": [{"bridge": "q", "rateKbps": 5}, {"bridge": "r", "rateKbps": 6}], "newImageMiB": 7, "onCrash": "s",
           "onPowerOff": "t", "onReboot": "u", "virtualCPUs": 8},
         "rules": ["v"], "unmanagedDomains": [{"server": "w", "domain": 9}], "server": "x", "startDelaySeconds": 10, "startOrder": -11, "status": "y",
         "suspendsTo": {"server": "z"}, "tagCount": 12, "task": 13, "uuid": "A", "warnings": [{"line": 14, "column": 15, "message": "B"}]}
        """#

    private func expectSameBytes(_ document: some Encodable) throws {
        let (own, encoded) = (try APIJSON.bytes(of: document), try APIJSON.encode(document))
        #expect(String(decoding: own, as: UTF8.self) == String(decoding: encoded, as: UTF8.self))
    }

    /// A field without a value would not show that the handwritten JSON lacks it.
    private func emptyFields(of value: Any) -> [String] {
        Mirror(reflecting: value).children.filter { "\($0.value)" == "nil" }.compactMap(\.label)
    }

    @Test("the handwritten JSON has the same bytes as that of the encoder, with all fields and with few")
    func equalsEncoder() async throws {
        let machine = try APIJSON.decode(MachineDocument.self, from: Data(Self.full.utf8))
        let scene = try await Scene()
        _ = try await scene.createMachine("web01")
        let plain = try await scene.send("GET", "/v1/pool/state").document(PoolStateDocument.self)
        var state = plain
        (state.firstIndex, state.goneMachines, state.next) = (1, [2, 3], "4/vm/k")
        state.machines.append(machine)
        let list = MachineListDocument(machines: state.machines, next: "k")

        for value in [machine, machine.requirements, machine.requirements.interfaces[0], state, list] as [Any] {
            #expect(emptyFields(of: value) == [])
        }
        try expectSameBytes(plain)
        try expectSameBytes(state)
        try expectSameBytes(list)
        try expectSameBytes(MachineListDocument(machines: []))
    }
}
