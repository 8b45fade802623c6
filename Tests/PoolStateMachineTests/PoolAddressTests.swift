import PoolModel
import PoolStateMachine
import Testing

@Suite("The pool's address")
struct PoolAddressTests {
    private func set(_ address: String?, name: String? = nil) -> PoolCommand {
        var change = PoolSettingsChange()
        change.address = address
        change.addressName = name
        return .changeSettings(change)
    }

    @Test("a wrong address or name changes nothing")
    func refuses() throws {
        var scene = try PoolScene()

        for text in ["10.0.0.10", "10.0.0.10/32", "10.0.0.255/24", "127.0.0.2/8", "fe80::1/64", "pool"] {
            expectRefused(scene.apply(set(text)), .invalidValue)
        }
        for name in ["a..b", "*.b", "a_b", "a-", "10.0.0.11"] { expectRefused(scene.apply(set("10.0.0.10/24", name: name)), .invalidValue) }
        expectRefused(scene.apply(set(nil, name: "pool")), .invalidValue)
        expectRefused(scene.apply(set("10.0.0.1/24")), .networkConflict)

        #expect(scene.state.settings == PoolSettings())
    }

    @Test("the migration network is a subnet in which two servers can have addresses")
    func setsMigrationNetwork() throws {
        var scene = try PoolScene()
        func command(_ text: String) -> PoolCommand {
            var change = PoolSettingsChange()
            change.migrationNetwork = text
            return .changeSettings(change)
        }

        for text in ["10.0.1.5/24", "10.0.1.5", "10.0.1.0/33", "0.0.0.0/0", "127.0.0.0/8", "224.0.0.0/4", "fe80::/64", "::/0", "storage"] {
            expectRefused(scene.apply(command(text)), .invalidValue)
        }
        // These have the peer address of the server.
        for text in ["10.0.0.0/24", "10.0.0.0/8"] { expectRefused(scene.apply(command(text)), .invalidValue) }
        for text in ["10.0.1.0/24", "10.0.1.0/31", "fd01::/64", ""] {
            _ = scene.apply(command(text))
            #expect(scene.state.settings.migrationNetwork?.description ?? "" == text)
        }
    }

    @Test("no guest and no new server gets the address")
    func reserves() throws {
        var scene = try PoolScene()
        scene.apply(set("10.0.0.2/24"))
        let token = try scene.createToken(secret: 9)

        let request = JoinRequest(token: token, secret: PoolScene.digest(9), server: try PoolScene.newServer(2))

        expectRefused(scene.apply(.join(request), by: .joiner(token)), .networkConflict)
        #expect(ReservedAddresses(in: nil, scene.state).servers.map(\.description) == ["10.0.0.1", "10.0.0.2"])
    }

    @Test("the master holds the address, unless only others are in its subnet")
    func choosesHolder() throws {
        var scene = try PoolScene(servers: 5)

        scene.apply(set("10.0.0.6/30"))

        let holders = [ServerID(5), ServerID(1), nil].map { AddressPlan(scene.state, master: $0)?.server }
        #expect(holders == [ServerID(5), ServerID(4), nil])
    }

    @Test("the pool leaves the address to a server that has moved there, and opens one alert")
    func sparesServer() throws {
        var parts = try PoolScene(servers: 2).state.parts
        parts.settings.address = PoolAddress("10.0.0.2/24")
        let state = try PoolState(restoring: parts)

        let plan = try #require(AddressPlan(state, master: PoolScene.one))
        let findings = AlertCauses(state, at: state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: state.poolTime)

        #expect(plan.server == nil)
        #expect(findings.filter { $0.cause.subject == "address" }.map(\.cause.message.code) == [Message.alertPoolAddress.code])
    }

    @Test("a server reports only about itself, and the report and the name end with the address")
    func takesReports() throws {
        var scene = try PoolScene(servers: 2)
        scene.apply(set("10.0.0.10/24", name: "Pool.example"))
        let report = AddressReport(server: PoolScene.one, address: try #require(scene.state.settings.address))

        scene.apply(.addressReported(report), by: .server(PoolScene.two))
        #expect(scene.state.addressReport == nil)
        scene.apply(.addressReported(report), by: .server(PoolScene.one))
        #expect(scene.state.addressReport == report && scene.state.settings.addressName == "pool.example")
        scene.apply(set(""))
        scene.apply(.addressReported(report), by: .server(PoolScene.one))

        #expect(scene.state.addressReport == nil && scene.state.settings.addressName == nil)
    }
}
