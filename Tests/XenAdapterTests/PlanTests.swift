import PoolModel
import Testing
import VMConfigFile
import XenAdapter

@Suite("Plan from a configuration")
struct PlanTests {
    @Test("the pool's requirements replace the memory and virtual CPUs in the file")
    func prefersRequirements() throws {
        let specification = try Scene.specification(
            "name = 't'; kernel = '/k'; memory = 64; vcpus = 1", type: .pv, memory: 512, virtualCPUs: 2, maximumMemory: 1_024,
            maximumVirtualCPUs: 4)

        let printed = try Scene.libxl(XenDomainPlan(specification))

        #expect(printed["b_info"]["target_memkb"].number == 512 * 1_024 && printed["b_info"]["max_memkb"].number == 1_024 * 1_024)
        #expect(printed["b_info"]["avail_vcpus"].count == 2 && printed["b_info"]["max_vcpus"].number == 4)
        #expect(printed["c_info"]["name"].text == "web01")
    }

    @Test(
        "libxl receives the pool's generation ID, unless the configuration wants none",
        arguments: [("", true), ("ms_vm_genid = 'generate'", true), ("ms_vm_genid = 'none'", false)])
    func passesGenerationID(line: String, isPassed: Bool) throws {
        let plain = try Scene.specification("name = 't'; type = 'hvm'; memory = 64\n\(line)", type: .hvm)
        let specification = DomainSpecification(
            ownership: plain.ownership, name: plain.name, uuid: plain.uuid,
            generationID: UniqueIdentifier("01020304-0506-0708-090a-0b0c0d0e0f10"), configuration: plain.configuration,
            requirements: plain.requirements)

        let printed = try Scene.libxl(XenDomainPlan(specification))["b_info"]["type.hvm"]["ms_vm_genid"]

        let bytes: [Int] = (0..<16).compactMap { printed[$0].number }
        #expect(bytes == (isPassed ? Array(1...16) : []))
    }

    @Test("libxl receives the owner and stores it with the new domain")
    func marksOwner() throws {
        let printed = try Scene.libxl(Scene.plan(""), ownership: Scene.ownership)

        #expect(printed["c_info"]["xsdata"]["ovm/owner"].text == "1 \(Scene.uuid) 7 3")
        #expect(printed["c_info"]["xsdata"]["ovm/memory"].text == "64")
    }

    @Test(
        "a CPU list selects physical CPUs",
        arguments: [
            ("0-3,^1", [0, 2, 3]), ("all", [0, 1, 2, 3]), ("nodes:1", [2, 3]), ("node:0,3", [0, 1, 3]), ("all,^nodes:0", [2, 3]), ("9", []),
        ])
    func choosesCPUs(text: String, expected: [Int]) throws {
        #expect(try #require(ProcessorSelection(text)).processors(of: Scene.topology) == expected)
    }

    @Test("an invalid CPU list is rejected", arguments: ["", "a", "1-", "3-1", "^", "0,,1", "999999", "nodes:", "-1", "１"])
    func refusesNonsense(text: String) {
        #expect(ProcessorSelection(text) == nil)
    }

    @Test("affinity, weight and cap are planned, and a list has one entry per virtual CPU")
    func plansScheduling() throws {
        let specification = try Scene.specification(
            "name='t'; kernel='/k'; cpus = ['0', '2-3']; cpu_weight = 512; cap = 50", type: .pv, virtualCPUs: 2)

        let printed = try Scene.libxl(XenDomainPlan(specification))

        #expect(printed["b_info"]["vcpu_hard_affinity"][0].value as? [Int] == [0])
        #expect(printed["b_info"]["vcpu_hard_affinity"][1].value as? [Int] == [2, 3])
        #expect(printed["b_info"]["sched_params"]["weight"].number == 512 && printed["b_info"]["sched_params"]["cap"].number == 50)
    }

    @Test("a list of missing CPUs is rejected with the name of its key")
    func refusesMissingCPUs() throws {
        let plan = try Scene.plan("cpus = '64-65'")

        let error = #expect(throws: XenRefusal.self) { try Scene.libxl(plan) }

        #expect(error?.cause == "The setting `cpus` in the vm.cfg lists none of the server's CPUs (0 to 3).")
    }

    @Test("a paravirtualized machine without a disk needs a kernel")
    func refusesNothingToBoot() throws {
        let nothing = try Scene.specification("name = 't'", type: .pvh)

        let error = #expect(throws: XenRefusal.self) { try XenDomainPlan(nothing) }

        #expect(error?.message.hasPrefix("A pvh machine needs a kernel. Set `kernel`") == true)
    }

    @Test("an hvm machine cannot boot the guest of the self-test")
    func refusesTestGuestWithQEMU() throws {
        let specification = try Scene.specification("name = 't'; kernel = 'ovm-self-test'", type: .hvm)

        let error = #expect(throws: XenRefusal.self) { try XenDomainPlan(specification) }

        #expect(error?.message.hasPrefix("An hvm machine cannot boot the guest of the self-test.") == true)
    }

    @Test("the name of an incoming migration is refused, because its console log belongs to another machine")
    func refusesMigrationName() throws {
        let plain = try Scene.specification("name = 't'; kernel = '/k'", type: .pv)
        let specification = DomainSpecification(
            ownership: plain.ownership, name: try #require(VirtualMachineName("web--incoming")), uuid: plain.uuid,
            configuration: plain.configuration, requirements: plain.requirements)

        let error = #expect(throws: XenRefusal.self) { try XenDomainPlan(specification) }

        #expect(error?.message.contains("ovm vm rename web--incoming") == true)
    }

    @Test("a zero byte is rejected, because it would end a C string")
    func refusesZeroByte() throws {
        #expect(throws: XenRefusal.self) { try Scene.plan("extra = 'quiet\\x00init=/bin/sh'") }
    }

    @Test("an unreadable configuration is rejected with the position of the error")
    func refusesUnreadable() throws {
        let error = #expect(throws: XenRefusal.self) { try XenDomainPlan(Scene.specification("name = open('x')", type: .pv)) }

        #expect(error?.cause.contains("line 1, column 8") == true)
    }

    @Test("a VLAN becomes part of the bridge name for Open vSwitch only")
    func plansVLAN() throws {
        let tagged = try Scene.plan("vif = ['bridge=ovs0,script=vif-openvswitch,vlan=120']")
        let untagged = try Scene.plan("vif = ['bridge=xenbr0,vlan=120']")

        #expect(tagged.interfaces[0].bridge == "ovs0.120" && tagged.warnings.isEmpty)
        #expect(untagged.interfaces[0].bridge == "xenbr0" && untagged.warnings.isEmpty)
    }

    @Test("each ignored key causes a warning with its position")
    func warns() throws {
        let plan = try Scene.plan("pci = ['01:00.0']\npae = 1\nlocaltime = 'maybe'\nmystery = 3\ncpus = 'x'")

        #expect(plan.warnings.map(\.key) == ["pci", "pae", "localtime", "mystery", "cpus"])
        #expect(plan.warnings.map(\.line) == [3, 4, 5, 6, 7])
        #expect(plan.warnings[1].sentence == "The key `pae` is ignored. It applies to hvm machines only, and this machine is pv.")
    }

    @Test("a configuration can be checked without a domain")
    func warnsBeforehand() throws {
        #expect(try XenDomainPlan.warnings(for: Scene.sample("xl-pvh.cfg")).map(\.key) == ["channel", "p9"])
    }

    @Test("the check warns if Xen cannot run the machine at all")
    func warnsOfRefusal() throws {
        let configuration = try DomainConfigurationText.parse("name = 't'; memory = 64\npci = ['01:00.0']", file: "t.cfg")

        #expect(
            XenDomainPlan.warnings(for: configuration).map(\.sentence) == [
                """
                The virtual machine cannot start. A pv machine needs a kernel. Set `kernel`, or add a disk that has a kernel and a grub.cfg.
                """
            ])
    }

    @Test("a warning points to the last = of a key, or to the list element that += added")
    func pointsAtWhatCounts() throws {
        let plan = try Scene.plan("mystery = 1\nmystery = 2\nvif = ['bridge=a']\nvif += ['bridge=b,odd=7']\nvif += ['bridge=c,odd=8']")

        #expect(plan.warnings.map(\.line) == [4, 6, 7])
        #expect(plan.warnings.map(\.column) == [1, 9, 9])
    }

    @Test("a password reaches libxl but is never printed")
    func hidesPassword() throws {
        let plan = try Scene.plan("vfb = ['vnc=1,vnclisten=0.0.0.0,vncpasswd=geheim,vncdisplay=3,vncunused=0']")

        let printed = try Scene.libxl(plan)

        #expect(printed["vfbs"][0]["vnc"]["passwd"].text == "geheim" && printed["vfbs"][0]["vnc"]["listen"].text == "0.0.0.0")
        #expect(printed["vfbs"][0]["vnc"]["display"].number == 3 && printed["vfbs"][0]["vnc"]["findunused"].flag == false)
        var dumped = ""
        dump(plan, to: &dumped)
        #expect(!"\(plan)".contains("geheim") && !String(reflecting: plan).contains("geheim") && !dumped.contains("geheim"))
    }
}
