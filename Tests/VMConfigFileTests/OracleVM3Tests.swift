import Testing
import VMConfigFile

@Suite("Oracle VM 3 repositories")
struct OracleVM3Tests {
    /// A repository that is mounted at /mnt/NAME now. Its identifier repeats the name, which is one digit.
    private struct Store {
        let name: String
        var texts: [String: String]
        var files: [String] = []
        var labels: [String: String] = [:]
        var present = OracleRepository.Present()

        init(_ name: String, _ files: String..., identifier: String? = nil) {
            (self.name, self.files) = (name, files)
            texts = [".ovsrepo": "OVS_REPO_VERSION=3.0\nOVS_REPO_UUID=\(String(repeating: identifier ?? name, count: 32))\n"]
        }

        mutating func add(_ folder: String, _ simpleName: String, disks: [String] = [], _ more: String = "") {
            files.append("\(folder)/vm.cfg")
            let list = disks.map { "'\($0)'" }.joined(separator: ", ")
            texts["\(folder)/vm.cfg"] = "name = '0004fb'\nOVM_simple_name = '\(simpleName)'\ndisk = [\(list)]\n\(more)"
        }

        var store: OracleStore {
            OracleStore(
                name: name, location: "/mnt/\(name)", files: files.map { .init(path: $0, bytes: 1_000) }, texts: texts, labels: labels,
                present: present)
        }

        func read(with others: Store...) -> OracleRepository {
            OracleRepository(
                files: [], configurations: [:], location: "/mnt/\(name)", present: present, stores: ([self] + others).map(\.store))
        }
    }

    private func disk(_ store: String, _ path: String, _ rest: String = "xvda,w") -> String {
        "file:/OVS/Repositories/\(String(repeating: store, count: 32))/\(path),\(rest)"
    }

    @Test("simple names become valid and unique, and a valid name stays with its machine")
    func choosesNames() {
        var store = Store("a")
        store.present.machineNames = ["taken"]
        let names = ["Payroll #2", "web", "web", "web-2", "数据库", " (old) db--incoming ", "taken", ""]
        for (number, name) in names.enumerated() { store.add("VirtualMachines/\(number)", name) }

        #expect(
            store.read().machines.map(\.name) == ["Payroll-2", "web", "web-3", "web-2", "0004fb", "old-db-incoming", "taken-2", "0004fb-2"])
    }

    @Test("a name in the form of a UUID gets a prefix")
    func avoidsUUIDs() {
        var store = Store("a")
        store.add("VirtualMachines/0", "5ec7e75e-0000-4000-8000-000000000001")

        #expect(store.read().machines.map(\.name) == ["vm-5ec7e75e-0000-4000-8000-000000000001"])
    }

    @Test("ISO files and single disks have the Manager's name, or their title, or their identifier")
    func namesFiles() {
        let ids = ["1", "2", "3"].map { String(repeating: $0, count: 32) }
        var store = Store("a", "VirtualDisks/\(ids[0]).img", "VirtualDisks/\(ids[1]).img")
        store.files += ids.map { "ISOs/\($0).iso" }
        store.labels = ["\(ids[0]).iso": "OL 7.iso", "\(ids[1]).iso": "\(ids[1]).iso", "\(ids[0]).img": "old ledger"]
        store.texts["ISOs/\(ids[1]).iso"] = "SSS_X64FRE   "

        let found = store.read()

        #expect(found.images.map(\.name) == ["OL-7", "SSS_X64FRE", ids[2]])
        #expect(found.sharedDisks.map(\.name) == ["old-ledger", ids[1]])
        #expect(found.problems.map(\.path) == found.sharedDisks.map(\.file.path))
    }

    @Test("a machine takes its disks along from any repository, and keeps its physical disks")
    func findsDisks() throws {
        var store = Store("a", "VirtualDisks/1.img", "VirtualDisks/2.img")
        let other = Store("b", "VirtualDisks/2.img", "ISOs/3.iso")
        let disks = [disk("a", "VirtualDisks/1.img"), disk("b", "VirtualDisks/2.img", "xvdb,w"), disk("b", "ISOs/3.iso", "xvdc:cdrom,r")]
        store.add("VirtualMachines/1", "db", disks: disks + ["phy:/dev/mapper/3600,xvdd,w"])

        let machine = try #require(store.read(with: other).machines.first)
        let reverse = other.read(with: store)

        #expect(
            machine.settings.disks.map(\.target) == [
                "/mnt/a/VirtualDisks/1.img", "/mnt/b/VirtualDisks/2.img", "/mnt/b/ISOs/3.iso", "/dev/mapper/3600",
            ])
        #expect(machine.disks.map(\.name) == ["db-xvda", "db-xvdb"] && machine.disks.map(\.repository) == [nil, "b"])
        #expect(machine.obstacles.isEmpty && machine.notes.count == 1 && machine.notes[0].contains("/dev/mapper/3600"))
        #expect(reverse.sharedDisks.isEmpty && reverse.problems.map(\.path) == ["VirtualDisks/2.img"])
    }

    @Test("a missing disk holds its machine back, also if a file of that name lies elsewhere", arguments: ["a", "b", "c", "d"])
    func waitsForDisks(home: String) throws {
        var store = Store("a", "VirtualDisks/1.img")
        store.add("VirtualMachines/1", "db", disks: [disk("a", "VirtualDisks/1.img"), disk(home, "VirtualDisks/2.img", "xvdb,w")])

        let found = store.read(with: Store("b"), Store("d", "VirtualDisks/2.img"), Store("e", "VirtualDisks/2.img", identifier: "d"))

        #expect(found.machines.map(\.obstacles.count) == [1] && found.sharedDisks.isEmpty)
    }

    @Test("a missing CD only empties its drive")
    func emptiesDrive() throws {
        var store = Store("a")
        store.add("VirtualMachines/1", "db", disks: [disk("b", "ISOs/1.iso", "xvdb:cdrom,r")])

        let machine = try #require(store.read().machines.first)

        #expect(machine.obstacles.isEmpty && machine.notes.count == 1 && machine.settings.disks.map(\.target) == [""])
    }

    @Test("a shared disk belongs to no machine, and the disk of a damaged vm.cfg does not look unused")
    func sharesDisks() {
        var store = Store("a", "VirtualDisks/1.img", "VirtualDisks/2.img")
        for number in 1...2 { store.add("VirtualMachines/\(number)", "rac\(number)", disks: [disk("a", "VirtualDisks/1.img", "xvdb,w!")]) }
        store.add("VirtualMachines/3", "damaged", disks: [disk("a", "VirtualDisks/2.img")], "memory = ")

        let found = store.read()

        #expect(found.sharedDisks.map(\.name) == ["rac1-shared-xvdb"] && found.machines.map(\.disks) == [[], []])
        #expect(found.machines.map { $0.settings.disks[0].access } == [.sharedWrite, .sharedWrite])
        #expect(found.problems.map(\.path) == ["VirtualDisks/2.img", "VirtualMachines/3/vm.cfg"])
    }

    @Test("a template needs disks of its own, and is recognised by a disk in any repository")
    func readsTemplates() {
        var (store, other) = (Store("a", "VirtualDisks/1.img", "VirtualDisks/2.img"), Store("b", "VirtualDisks/3.img"))
        store.add("Templates/1", "OL 7", disks: [disk("a", "VirtualDisks/1.img"), disk("c", "ISOs/1.iso", "xvdb:cdrom,r")])
        store.add("Templates/2", "taken", disks: [disk("a", "VirtualDisks/2.img")])
        store.add("Templates/3", "known", disks: [disk("b", "VirtualDisks/3.img")])
        store.add("Templates/4", "physical", disks: ["phy:/dev/mapper/3600,xvda,w"])
        store.present.volumes["VirtualDisks/2.img"] = "data"
        (other.present.volumes["VirtualDisks/3.img"], other.present.templates["VirtualDisks/3.img"]) = ("known-xvda", "renamed")

        let templates = store.read(with: other).templates

        #expect(templates.map(\.name) == ["OL-7", "taken", "renamed", "physical"])
        #expect(templates.map(\.obstacles.count) == [0, 1, 0, 1] && templates.map(\.isPresent) == [false, false, true, false])
    }

    @Test(
        "Oracle's keys are translated, with a note if the meaning changes",
        arguments: [
            ("cpu_weight = 27500; cpu_cap = 0; bootargs = ''; OVM_description = ''; timer_mode = 2; vif_other_config = []", [], 0),
            ("cpu_weight = 55000; cpu_cap = 50", ["cpu_weight=512", "cap=50"], 1),
            ("vfb = ['type=vnc, vncunused=1,vnclisten=127.0.0.1,keymap=de']", ["vfb=type=vnc,keymap=de"], 0),
            ("vfb = ['type=vnc,vnclisten=0.0.0.0']", ["vfb=type=vnc"], 1),
            ("builder = 'hvm'; vnc = 1; vncpasswd = 'secret'; timer_mode = 2", ["vnc=1", "timer_mode=2"], 1),
            ("cpus = '12-19'; expose_host_uuid = 1", ["cpus=12-19", "expose_host_uuid=1"], 1),
        ] as [(String, [String], Int)])
    func translatesKeys(text: String, kept: [String], notes: Int) throws {
        var store = Store("a")
        store.add("VirtualMachines/1", "db", text)

        let machine = try #require(store.read().machines.first)
        let settings = try DomainConfigurationText.parse(machine.text, file: "vm.cfg").settings

        #expect(settings.others.map { "\($0.key)=\($0.value.flatText)" } == kept)
        // One more note says that the machine has no disk.
        #expect(machine.notes.count == notes + 1)
    }

    @Test("appliances, and repositories below the added folder, are named")
    func namesTheRest() {
        let store = Store("a", "Assemblies/11/package.ova", "Assemblies/11/unpacked/a.ovf")
        let outer = OracleRepository(
            files: [.init(path: "Repositories/12/VirtualDisks/1.img", bytes: 1)], configurations: [:], location: "/OVS")

        #expect(store.read().problems.map(\.path) == ["Assemblies/11"])
        #expect(outer.problems.map(\.path) == ["Repositories/12"])
    }
}
