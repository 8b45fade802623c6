import Testing
import VMConfigFile

@Suite("Oracle VM 2.x repositories")
struct OracleRepositoryTests {
    private static let mount = "/var/ovs/mount/5F1B2C3D4E5F60718293A4B5C6D7E8F9"
    private static let files: [OracleRepository.File] = [
        .init(path: "running_pool/12_web01/System.img", bytes: 10 << 30),
        .init(path: "running_pool/12_web01/vm.cfg", bytes: 500),
        .init(path: "running_pool/13_rac1/System.img", bytes: 20 << 30),
        .init(path: "running_pool/13_rac1/vm.cfg", bytes: 500),
        .init(path: "publish_pool/14_demo/System.img", bytes: 4 << 30),
        .init(path: "publish_pool/14_demo/vm.cfg", bytes: 500),
        .init(path: "seed_pool/OVM_EL5U3_PVM/System.img", bytes: 4 << 30),
        .init(path: "seed_pool/OVM_EL5U3_PVM/vm.cfg", bytes: 500),
        .init(path: "iso_pool/linux/EL5-U3.iso", bytes: 3 << 30),
        .init(path: "sharedDisk/asm0.img", bytes: 100 << 30),
        .init(path: ".ovsrepo", bytes: 10),
    ]
    private static let configurations = [
        "running_pool/12_web01/vm.cfg": """
        name = '12_web01'; memory = '1024'; vcpus = 2
        disk = ['file:/OVS/running_pool/12_web01/System.img,xvda,w', 'file:/OVS/iso_pool/linux/EL5-U3.iso,hdc:cdrom,r']
        """,
        "running_pool/13_rac1/vm.cfg": """
        name = '13_rac1'; memory = 2048
        disk = ['file:\(mount)/running_pool/13_rac1/System.img,xvda,w', 'file:\(mount)/sharedDisk/asm0.img,xvdb,w!']
        """,
        "publish_pool/14_demo/vm.cfg":
            "name = '14_demo'; memory = 512; disk = ['file:/OVS/publish_pool/14_demo/System.img,xvda,w']",
        "seed_pool/OVM_EL5U3_PVM/vm.cfg":
            "name = 'OVM_EL5U3_PVM'; memory = 1024; disk = ['file:/OVS/seed_pool/OVM_EL5U3_PVM/System.img,xvda,w']",
    ]

    /// Reads the repository above with further files. An added configuration replaces the one with the same path.
    private func read(
        adding files: [String: Int64] = [:], _ configurations: [String: String] = [:], taken: Set<String> = [],
        present: OracleRepository.Present? = nil
    ) -> OracleRepository {
        let more = files.keys.sorted().map { OracleRepository.File(path: $0, bytes: files[$0] ?? 0) }
        return OracleRepository(
            files: Self.files + more, configurations: Self.configurations.merging(configurations) { $1 }, location: "/storage/old",
            identity: "old", present: present ?? OracleRepository.Present(names: taken))
    }

    @Test("the five folders become machines, templates, ISO files and shared disks, without a problem")
    func readsFolders() {
        let repository = read()

        #expect(repository.problems == [])
        #expect(repository.machines.map(\.name) == ["web01", "rac1", "demo"])
        #expect(repository.machines.map(\.isPublic) == [false, false, true])
        #expect(repository.machines.map(\.disks).joined().map(\.name) == ["web01-System", "rac1-System", "demo-System"])
        #expect(repository.machines.first?.disks.first?.file == Self.files.first)
        #expect(repository.templates.map(\.name) == ["OVM_EL5U3_PVM"])
        #expect(repository.templates.first?.disks.map(\.file.path) == ["seed_pool/OVM_EL5U3_PVM/System.img"])
        #expect(repository.images.map(\.name) == ["EL5-U3"])
        #expect(repository.sharedDisks.map(\.name) == ["asm0"])
    }

    @Test("a machine gets its new name and the present paths of all its disks, and keeps everything else")
    func movesPaths() throws {
        let machines = read().machines
        let web = try #require(machines.first)
        let rac = try #require(machines.dropFirst().first)

        #expect(
            web.settings.disks.map(\.target) == ["/storage/old/running_pool/12_web01/System.img", "/storage/old/iso_pool/linux/EL5-U3.iso"])
        #expect(rac.settings.disks.map(\.target) == ["/storage/old/running_pool/13_rac1/System.img", "/storage/old/sharedDisk/asm0.img"])
        #expect(rac.settings.disks.map(\.access) == [.write, .sharedWrite])
        #expect(web.settings.name == "web01" && web.settings.memoryMebibytes == 1_024 && web.settings.virtualCPUs == 2)
        #expect(try DomainConfigurationText.parse(web.text, file: "web01").settings.disks == web.settings.disks)
    }

    @Test("the vm.cfg files to read are those of machines and templates")
    func namesConfigurations() {
        let files = Self.files + [.init(path: "iso_pool/x/vm.cfg", bytes: 1), .init(path: "running_pool/vm.cfg", bytes: 1)]

        #expect(OracleRepository.textPaths(in: files) == [".ovsrepo"] + Self.configurations.keys.sorted())
    }

    @Test("names that the pool has already, or that it does not accept, are changed")
    func changesNames() {
        let repository = read(
            adding: ["running_pool/15_x/vm.cfg": 1, "running_pool/16_x/vm.cfg": 1, "iso_pool/b/EL5-U3.iso": 1],
            [
                "running_pool/15_x/vm.cfg": "name = '15_x'; OVM_simple_name = 'web01'",
                "running_pool/16_x/vm.cfg": "name = '16_x'; OVM_simple_name = 'My é server'",
            ], taken: ["demo"])

        #expect(repository.machines.map(\.name) == ["web01", "rac1", "web01-2", "My---server", "demo-2"])
        #expect(repository.images.map(\.name) == ["EL5-U3", "EL5-U3-2"])
    }

    @Test("a second run recognises everything by its UUID or its file, and keeps the names of the pool")
    func findsPresentObjects() throws {
        let first = read()
        var present = OracleRepository.Present(names: ["web01", "rac1", "demo", "asm0", "renamed"])
        for machine in first.machines { present.machines[try #require(machine.settings.uuid)] = machine.name }
        present.machines[try #require(first.machines.first?.settings.uuid)] = "renamed"
        for volume in first.images + first.sharedDisks + first.machines.flatMap(\.disks) { present.volumes[volume.file.path] = volume.name }
        present.templates["seed_pool/OVM_EL5U3_PVM/System.img"] = "el5"

        let second = read(adding: ["iso_pool/new.iso": 1], present: present)

        #expect(second.machines.map(\.name) == ["renamed", "rac1", "demo"] && second.machines.allSatisfy(\.isPresent))
        #expect(second.templates.map(\.name) == ["el5"] && second.templates.allSatisfy(\.isPresent))
        #expect(second.sharedDisks.allSatisfy(\.isPresent) && second.machines.flatMap(\.disks).allSatisfy(\.isPresent))
        #expect(second.images.filter { !$0.isPresent }.map(\.name) == ["new"])
    }

    @Test("a disk in another format than raw stays a file of its machine, and becomes no volume")
    func leavesOutOtherFormats() throws {
        let configuration = "name = 'a'; disk = ['tap:qcow2:/OVS/running_pool/20_a/System.img,xvda,w']"
        let repository = read(
            adding: ["running_pool/20_a/vm.cfg": 9, "running_pool/20_a/System.img": 5 << 20],
            ["running_pool/20_a/vm.cfg": configuration])

        let machine = try #require(repository.machines.first { $0.name == "a" })
        #expect(machine.disks.isEmpty && machine.settings.disks.map(\.target) == ["/storage/old/running_pool/20_a/System.img"])
        #expect(repository.problems.map(\.path) == ["running_pool/20_a/System.img"])
    }

    @Test(
        "each problem is reported with its file and with advice",
        arguments: [
            (["running_pool/20_old/System.img": Int64(5 << 20)], [:], "running_pool/20_old", "running_pool/20_old has no vm.cfg"),
            (["running_pool/20_a/vm.cfg": 9], [:], "running_pool/20_a/vm.cfg", "running_pool/20_a/vm.cfg could not be read."),
            (
                ["running_pool/20_a/vm.cfg": 9], ["running_pool/20_a/vm.cfg": "name = "], "running_pool/20_a/vm.cfg",
                "running_pool/20_a/vm.cfg:1:8: The file ends"
            ),
            (
                ["running_pool/20_a/vm.cfg": 9], ["running_pool/20_a/vm.cfg": "name = 'a'; disk = ['phy:/dev/sdb,xvda,w']"],
                "running_pool/20_a/vm.cfg", "a uses /dev/sdb, which is outside of the repository."
            ),
            (
                ["running_pool/20_a/vm.cfg": 9], ["running_pool/20_a/vm.cfg": "name = 'a'; disk = ['file:/OVS/running_pool/../x,xvda,w']"],
                "running_pool/20_a/vm.cfg", "a uses /OVS/running_pool/../x, but that file is missing from the repository at"
            ),
            (
                ["running_pool/20_a/vm.cfg": 9],
                ["running_pool/20_a/vm.cfg": "name = 'a'; disk = ['file:/OVS/running_pool/12_web01/System.img,xvda,w']"],
                "running_pool/12_web01/System.img", "running_pool/12_web01/System.img is a disk of both web01 and a."
            ),
            (
                ["running_pool/12_web01/b.img": 5 << 20], [:], "running_pool/12_web01/b.img",
                "The file running_pool/12_web01/b.img (5 MiB) is not used by any virtual machine that was adopted from Oracle VM."
            ),
            (
                ["running_pool/20_a/vm.cfg": 9, "running_pool/21_a/vm.cfg": 9],
                [
                    "running_pool/20_a/vm.cfg": "name = 'a'; uuid = '0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01'",
                    "running_pool/21_a/vm.cfg": "name = 'a'; uuid = '0C36BD529F2E4CF2B9A82A4C8D2F7A01'",
                ], "running_pool/21_a/vm.cfg", "running_pool/21_a/vm.cfg has the same UUID as running_pool/20_a/vm.cfg."
            ),
            (["iso_pool/linux/readme.txt": 9], [:], "iso_pool/linux/readme.txt", "iso_pool/linux/readme.txt is ignored"),
        ] as [([String: Int64], [String: String], String, String)])
    func reportsProblems(files: [String: Int64], configurations: [String: String], path: String, message: String) throws {
        let problem = try #require(read(adding: files, configurations).problems.first)

        #expect(problem.path == path)
        #expect(problem.message.hasPrefix(message), "\(problem.message)")
        // A sentence with the cause, and one with the advice.
        #expect(problem.message.hasSuffix(".") && problem.message.contains(/[.)] [A-Z]/))
    }

    @Test("a file that a machine has as its CD is not reported as unused")
    func keepsMedium() {
        let configuration = "name = 'a'; disk = ['file:/OVS/running_pool/20_a/tools.iso,hdc:cdrom,r']"
        let repository = read(
            adding: ["running_pool/20_a/vm.cfg": 9, "running_pool/20_a/tools.iso": 5 << 20], ["running_pool/20_a/vm.cfg": configuration])

        #expect(repository.machines.contains { $0.name == "a" })
        #expect(repository.problems.map(\.message) == [])
    }
}

@Suite("The mount points of Oracle VM")
struct OracleMountTests {
    private func read(identity: String?, mounts: [String]) -> OracleRepository {
        var texts = identity.map { [".ovsrepo": "OVS_REPO_UUID=\($0)\nOVS_REPO_SHARED=1\n"] } ?? [:]
        var files: [OracleRepository.File] = []
        for (number, mount) in mounts.enumerated() {
            let folder = "running_pool/m\(number)"
            texts["\(folder)/vm.cfg"] =
                "name = 'm\(number)'\nmemory = 64\ndisk = ['file:/var/ovs/mount/\(mount)/\(folder)/System.img,xvda,w']\n"
            files += [.init(path: "\(folder)/vm.cfg", bytes: 1), .init(path: "\(folder)/System.img", bytes: 1)]
        }
        return OracleRepository(files: files, configurations: texts, location: "/srv/a")
    }

    @Test("a machine does not get a stale file with the name of its disk in another repository")
    func keepsOtherRepository() {
        let machines = read(identity: "aa11", mounts: ["AA11", "BB22"]).machines

        #expect(machines.map(\.disks.count) == [1, 0])
        #expect(
            machines.map { $0.settings.disks[0].target } == [
                "/srv/a/running_pool/m0/System.img", "/var/ovs/mount/BB22/running_pool/m1/System.img",
            ])
    }

    @Test("machines are left out if nothing tells which of two repositories this is")
    func refusesToGuess() {
        #expect(read(identity: nil, mounts: ["AA11", "BB22"]).machines.isEmpty)
        #expect(read(identity: nil, mounts: ["AA11", "AA11"]).machines.map(\.disks.count) == [1, 1])
    }
}
