import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Changes that are saved for the next start")
struct NextStartRouteTests {
    private let scene: Scene
    private let id = VirtualMachineID(1)

    /// web01 of ulla's group runs on alpha, which has 4 GiB for machines.
    init() async throws {
        scene = try await Scene()
        try await scene.shareMachines()
        _ = try await scene.createMachine(preferred: ["alpha"])
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        try await observe(.running)
    }

    private func observe(_ observation: MachineObservation) async throws {
        let placement = try #require(await scene.gateway.state.machines[id]?.placement)
        await scene.gateway.apply(
            .observed(id, server: placement.server, session: placement.session, epoch: placement.epoch, observation),
            .server(placement.server))
    }

    private func machine() async throws -> MachineDocument { try await scene.send("GET", "/v1/vms/web01").document() }

    @discardableResult
    private func change(_ fields: String, status: Int = 200) async throws -> Scene.Answer {
        let answer = try await scene.send("PATCH", "/v1/vms/web01", "{\(fields)}")
        #expect(answer.status == status, "\(answer.text)")
        return answer
    }

    private func end(by action: String) async throws {
        try #require(try await scene.send("POST", "/v1/vms/web01/\(action)").status == 202)
        try await observe(.stopped(.requested, cause: .empty))
    }

    private func save(adding line: String, as name: String = "admin") async throws -> Scene.Answer {
        var wanted = ChangeMachineRequest(configuration: try #require(try await machine().configuration) + line + "\n")
        wanted.atNextStart = true
        return try await scene.send("PATCH", "/v1/vms/web01", bytes: Array(try APIJSON.encode(wanted)), as: name)
    }

    @Test("saved changes add up, and take effect at a stop or a reboot", arguments: ["stop", "reboot"])
    func takesEffect(action: String) async throws {
        try await change(#""memoryMiB": 2048, "description": "now", "atNextStart": true"#)
        try await change(#""bootOrder": "dc", "atNextStart": true"#)
        try await change(#""onCrash": "restart""#)
        let saved = try await machine()
        try await end(by: action)
        let after = try await machine()

        #expect(saved.requirements.memoryMiB == 1_024 && saved.bootOrder == nil && saved.description == "now" && saved.bootedAt != nil)
        #expect(saved.nextStart?.memoryMiB == 2_048 && saved.nextStart?.bootOrder == "dc")
        #expect(after.requirements.memoryMiB == 2_048 && after.bootOrder == "dc" && after.hasNextStart == nil)
        #expect(after.description == "now" && after.requirements.onCrash == "restart")
        #expect(after.requirements.interfaces == saved.requirements.interfaces)
    }

    @Test("a disk that is detached meanwhile does not come back")
    func keepsDevices() async throws {
        try await change(#""bootOrder": "dc", "atNextStart": true"#)
        try #require(try await scene.send("DELETE", "/v1/vms/web01/disks/xvda").status == 202)
        try await observe(.deviceChanged(try #require(await scene.gateway.state.machines[id]?.task)))
        try await end(by: "stop")

        let after = try await machine()
        #expect(after.bootOrder == "dc" && after.requirements.diskPaths.isEmpty && after.configuration?.contains("web01.img") == false)
    }

    private func saveDisk(as name: String = "admin") async throws {
        let answer = try await scene.send(
            "POST", "/v1/vms/web01/disks?atNextStart=true", #"{"disk": "/OVS/data.img,raw,xvdf,w"}"#, as: name)
        try #require(answer.status == 200, "\(answer.text)")
    }

    @Test("saved devices add up, and take effect at a stop or a reboot", arguments: ["stop", "reboot"])
    func savesDevices(action: String) async throws {
        let before = try await machine().requirements
        try await saveDisk()
        _ = try await scene.send("POST", "/v1/vms/web01/interfaces?atNextStart=true", #"{"interface": "bridge=xenbr0"}"#)
        try await change(#""bootOrder": "dc", "atNextStart": true"#)
        #expect(try await scene.send("DELETE", "/v1/vms/web01/disks/xvda").problem?.code == Message.savedDevicesExist.code)
        #expect(try await machine().requirements == before)
        try await end(by: action)

        let after = try await machine().requirements
        #expect(after.diskPaths == before.diskPaths + ["/OVS/data.img"])
        #expect(Set(after.interfaces.map(\.mac)).count == before.interfaces.count + 1)
    }

    @Test("a saved disk with the data of another machine warns once")
    func warnsOfUsedDisk() async throws {
        let storage = try await StorageScene()
        let scene = storage.scene
        let volume = try await storage.make(#"{"name": "records", "sizeMiB": 9, "repository": "main"}"#)
        let disk = #"{"disk": "\#(volume.path),raw,xvdb,w"}"#
        for name in ["shop", "ward"] { _ = try await scene.createMachine(name) }
        _ = try await scene.send("POST", "/v1/vms/ward/disks", disk)
        _ = try await scene.send("DELETE", "/v1/vms/ward/disks/xvdb")
        try #require(try await scene.send("POST", "/v1/vms/shop/start").status == 202)

        let saved = try await scene.send("POST", "/v1/vms/shop/disks?atNextStart=true", disk)
        let next = try await scene.send("PATCH", "/v1/vms/shop", #"{"bootOrder": "dc", "atNextStart": true}"#)

        #expect(try saved.warningCodes() == [Message.diskHasFormerData.code], "\(saved.text)")
        #expect(try next.status == 200 && next.warningCodes().isEmpty, "\(next.text)")
    }

    @Test("a saved disk is not added after another machine has opened it, or after its requester has lost it", arguments: [true, false])
    func reviewsDevicesAgain(isOpened: Bool) async throws {
        try #require(try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/OVS/data.img"]}"#).status == 200)
        try await saveDisk(as: isOpened ? "admin" : "ulla")
        #expect(try await machine().nextStart?.blockedReason == nil)
        if isOpened {
            let text = #"name = 'other'\nmemory = 64\nbuilder = 'hvm'\ndisk = ['/OVS/data.img,raw,xvda,w']"#
            _ = try await scene.send("POST", "/v1/vms", #"{"configuration": "\#(text)", "preferredServers": ["alpha"]}"#)
            try #require(try await scene.send("POST", "/v1/vms/other/start").status == 202)
        } else {
            try #require(try await scene.send("PATCH", "/v1/pool/settings", #"{"disallowDiskPaths": ["/OVS/data.img"]}"#).status == 200)
        }
        try await end(by: "reboot")

        let after = try await machine()
        #expect(after.nextStart?.blockedReason != nil && !after.requirements.diskPaths.contains("/OVS/data.img"))
    }

    @Test("an administrator who saves one more device does not lend a user the right to a disk")
    func lendsNoRights() async throws {
        try #require(try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/OVS/data.img"]}"#).status == 200)
        try await saveDisk(as: "ulla")
        let added = try await scene.send("POST", "/v1/vms/web01/interfaces?atNextStart=true", #"{"interface": "bridge=xenbr0"}"#)
        try #require(added.status == 200, "\(added.text)")
        try #require(try await scene.send("PATCH", "/v1/pool/settings", #"{"disallowDiskPaths": ["/OVS/data.img"]}"#).status == 200)
        try await end(by: "reboot")

        let after = try await machine()
        #expect(after.nextStart?.blockedReason != nil && !after.requirements.diskPaths.contains("/OVS/data.img"))
    }

    @Test("the obstacle of a saved interface does not name the machine that has taken its address")
    func hidesHolder() async throws {
        let interface = "mac=00:16:3e:01:02:77,bridge=xenbr0"
        _ = try await scene.send("POST", "/v1/vms/web01/interfaces?atNextStart=true", #"{"interface": "\#(interface)"}"#)
        let text = #"name = 'secret'\nmemory = 64\nbuilder = 'hvm'\nvif = ['\#(interface)']"#
        _ = try await scene.send("POST", "/v1/vms", #"{"configuration": "\#(text)"}"#)

        let state = await scene.gateway.state
        let obstacle = PoolView(state, seenBy: .everything).obstacleToNextStart(of: try #require(state.machines[id]))
        #expect(obstacle?.code == Message.savedDevicesOutdated.code)
    }

    @Test("a reboot leaves the change saved if the server has no room")
    func needsRoom() async throws {
        try await change(#""memoryMiB": 6000, "atNextStart": true"#)
        #expect(try await machine().nextStart?.blockedReason != nil)
        try await end(by: "reboot")
        try await observe(.running)

        let after = try await machine()
        #expect(after.status == "Running" && after.requirements.memoryMiB == 1_024 && after.nextStart?.memoryMiB == 6_000)
    }

    @Test("a saved change passes the checks of every other change")
    func isReviewed() async throws {
        #expect(try await save(adding: #"device_model_override = "/bin/sh""#, as: "ulla").status == 403)
        #expect(try await save(adding: "disk = [ 'file:/etc/shadow,xvda,w' ]", as: "ulla").status == 403)
        #expect(try await save(adding: "builder = 'hvm'").problem?.code == Message.changeCannotBeSaved.code)
        _ = try await scene.send("PATCH", "/v1/groups/staff", #"{"memoryLimitMiB": 1500}"#)
        #expect(try await change(#""memoryMiB": 2048, "atNextStart": true"#, status: 409).problem?.refusal == "quota-exceeded")
        _ = try await scene.send("PUT", "/v1/vms/web01/lock")
        try await change(#""bootOrder": "dc", "atNextStart": true"#, status: 409)
        #expect(try await machine().hasNextStart == nil)
    }

    @Test("a viewer gets neither the password of a saved change nor a digest of it")
    func hidesPassword() async throws {
        try #require(try await save(adding: #"vncpasswd = "rgwbpxbb""#).status == 200)
        let answer = try await scene.send("GET", "/v1/vms/web01", as: "vera")
        let guess = try await scene.send("PATCH", "/v1/vms/web01", #"{"atNextStart": true, "configurationVersion": "1"}"#, as: "vera")

        #expect(try answer.document(MachineDocument.self).configurationVersion == nil && !answer.text.contains("rgwbpxbb"))
        #expect(guess.status == 403)
    }

    @Test("an interface moves to a network that its server lacks only while the machine is off, and keeps its MAC address")
    func movesInterface() async throws {
        let (path, before) = ("/v1/vms/web01/interfaces/0", try await machine().requirements.interfaces)
        #expect(try await scene.send("PATCH", path, #"{"network": "xenbr1"}"#).status == 409)
        try await end(by: "stop")

        #expect(try await scene.send("PATCH", path, #"{"network": "a,script=/bin/sh"}"#).status == 400)
        #expect(try await [403, 404].contains(scene.send("PATCH", path, #"{"network": "xenbr1"}"#, as: "ulla").status))
        let after = try await scene.send("PATCH", path, #"{"network": "xenbr1"}"#).document(MachineDocument.self).requirements.interfaces
        #expect(after.map(\.mac) == before.map(\.mac) && after.map(\.bridge) == ["xenbr1", before[1].bridge])
    }

    @Test("a resize replaces the saved size, and keeps the present limit; Windows can be saved")
    func afterResize() async throws {
        try await end(by: "stop")
        var text = try #require(try await machine().configuration)
        text += "builder = 'hvm'\nmaxmem = 3072\n"
        _ = try await scene.send("PATCH", "/v1/vms/web01", bytes: Array(try APIJSON.encode(ChangeMachineRequest(configuration: text))))
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        try await observe(.running)
        try await change(#""memoryMiB": 4000, "os": "windows", "atNextStart": true"#)
        try await change(#""memoryMiB": 2048"#, status: 202)

        let saved = try await machine().nextStart
        #expect(saved?.memoryMiB == 2_048 && saved?.maximumMemoryMiB == 3_072 && saved?.configuration.contains("e1000") == true)
    }

    @Test("a saved change ends when it is discarded, or when nothing differs any more")
    func ends() async throws {
        for ending in [#""discardNextStart": true"#, #""memoryMiB": 1024, "maximumMemoryMiB": 1024, "atNextStart": true"#] {
            try await change(#""memoryMiB": 2048, "atNextStart": true"#)
            #expect(try await machine().hasNextStart == true)
            try await change(ending)
            #expect(try await machine().hasNextStart == nil)
        }
    }

    @Test("the saved detachment of a boot disk warns once")
    func warnsOfBootDisk() async throws {
        let saved = try await scene.send("DELETE", "/v1/vms/web01/disks/xvda?atNextStart=true")
        let next = try await change(#""bootOrder": "dc", "atNextStart": true"#)

        #expect(try saved.warningCodes() == [Message.bootDiskWillBeDetached.code], "\(saved.text)")
        #expect(try next.warningCodes().isEmpty)
    }

    @Test("a saved setting that gives root needs its administrator until it takes effect", arguments: ["administrator", "user"])
    func needsAdministrator(role: String) async throws {
        try #require(try await scene.send("PATCH", "/v1/accounts/ulla", #"{"role": "administrator"}"#).status == 200)
        try #require(try await save(adding: #"device_model_override = "/bin/sh""#, as: "ulla").status == 200)
        try await change(#""bootOrder": "dc", "atNextStart": true"#)
        try #require(try await scene.send("PATCH", "/v1/accounts/ulla", #"{"role": "\#(role)"}"#).status == 200)
        try await end(by: "stop")

        let after = try await machine()
        #expect(after.configuration?.contains("/bin/sh") == (role == "administrator"))
        #expect((after.nextStart?.blockedReason == nil) == (role == "administrator"))
    }
}
