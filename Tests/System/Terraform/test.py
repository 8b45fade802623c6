#!/usr/bin/env python3
"""test.py OVM TOOLS terraform|tofu [TEST...]: tests Deploy/terraform with that program of TOOLS/conda/bin, against a demonstration pool.

TOOLS is also the home folder, so the libraries of the provider stay there for the next run. TOOLS/older has an OpenTofu without
write-only attributes. The variables SEEDS and EDITS choose the random edits.
"""

import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from contextlib import suppress
from pathlib import Path

from edits import KEYS, Editor

ROOT = Path(__file__).resolve().parents[3]
OVM = Path(sys.argv.pop(1)).resolve()
TOOLS = Path(sys.argv.pop(1)).resolve()
TOFU = TOOLS / "conda/bin" / sys.argv.pop(1)
FOLDER = Path(tempfile.mkdtemp(prefix="ovm-terraform-"))
KEY = KEYS[0]
ANNA = FOLDER / "anna.json"
MANUAL = (ROOT / "docs/how-to/terraform.md").read_text()
# pip finds the user's settings there.
PIP_SETTINGS = os.environ.get("XDG_CONFIG_HOME", str(Path.home() / ".config"))
SMALL = dict(memory_mib=64, interfaces=[])


def run(*arguments, status=0):
    done = subprocess.run(arguments, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)
    if done.returncode != status:
        raise AssertionError(f"{arguments} has ended with {done.returncode}:\n{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return " ".join(done.stderr.split()) if status else done.stdout


def ovm(line, *more):
    return run(OVM, *line.split(), *more)


def read(line):
    return json.loads(ovm(f"{line} --fresh -o json"))


def names(noun):
    return ovm(f"{noun} ls --fresh -o name").split()


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, FOLDER)
    unittest.addModuleCleanup(ovm, f"pool demo --dir {FOLDER}/pool --stop")
    os.environ["XDG_CONFIG_HOME"] = PIP_SETTINGS
    os.environ.update(HOME=str(TOOLS), OVM_POOL=f"{FOLDER}/pool/pool.json", TF_CLI_ARGS="-no-color", TF_INPUT="0")
    # Terraform would ask its maker for a newer version.
    os.environ["CHECKPOINT_DISABLE"] = "1"
    run(ROOT / "Deploy/terraform/install.sh")
    del os.environ["XDG_CONFIG_HOME"]
    (TOOLS / ".ssh").mkdir(exist_ok=True)
    (TOOLS / ".ssh/id_ed25519.pub").write_text(KEY + "\n")
    (FOLDER / "backups").mkdir()
    ovm(f"pool demo --small --without-holders --detach --dir {FOLDER}/pool")
    ovm(f"backup target create nas {FOLDER}/backups --sheet {FOLDER}/sheet")
    ovm("group create shop")
    ovm("template approve linux")
    ovm("network create inner --private --everyone --range 10.9.0.0/24 --range fd00:9::/64")
    ovm("account create anna --role user --group shop --pool-file", ANNA)


class Project(unittest.TestCase):
    """Each test has its own folder of OpenTofu."""

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=FOLDER))
        self.provider = {}
        self.program = TOFU
        self.write()
        self.tofu("init")

    def write(self, **resources):
        """Each resource is named `it`."""
        self.write_blocks(resource={f"ovm_{kind}": dict(it=values) for kind, values in resources.items()})

    def write_blocks(self, **blocks):
        content = dict(terraform=dict(required_providers=dict(ovm=dict(source="ovm.invalid/ovm/ovm"))), provider=dict(ovm=self.provider))
        content |= {name: block for name, block in blocks.items() if block}
        (self.folder / "main.tf.json").write_text(json.dumps(content, indent=2))

    def tofu(self, line, status=0):
        return run(self.program, f"-chdir={self.folder}", *line.split(), status=status)

    def apply(self, counts, **resources):
        """Expects the numbers of added, changed and destroyed resources, and then an empty plan."""
        if resources:
            self.write(**resources)
        output = self.tofu("apply -auto-approve -parallelism=20")
        self.assertIn("{} added, {} changed, {} destroyed".format(*counts), output)
        self.tofu("plan -detailed-exitcode")
        return output

    def refuse(self, line, words, **resources):
        if resources:
            self.write(**resources)
        self.assertIn(words, self.tofu(line, status=1))

    def state(self, kind):
        resources = json.loads((self.folder / "terraform.tfstate").read_text())["resources"]
        return next(each for each in resources if each["type"] == f"ovm_{kind}")["instances"][0]["attributes"]

    def use_servers(self, change):
        content = json.loads(ANNA.read_text())
        path = self.folder / "pool.json"
        path.touch(0o600)
        path.write_text(json.dumps(content | dict(servers=change(content["servers"]))))
        self.provider["pool"] = str(path)


class Fleet(Project):
    def test_twenty_machines_of_the_manual_are_made_repaired_and_destroyed(self):
        text = re.search(r"```hcl\n(.*?)```", MANUAL, re.DOTALL)[1]
        (self.folder / "main.tf.json").unlink()
        (self.folder / "main.tf").write_text(text.replace("debian12", "linux").replace("= 2\n", "= 20\n").replace("2048", "128"))

        self.apply((24, 0, 0))
        made = {machine["name"]: machine for machine in read("vm ls portal*")["machines"]}
        self.assertEqual([machine["status"] for machine in made.values()], ["Running"] * 20)
        self.assertEqual(json.loads(self.tofu("output -json addresses")), [made[f"portal{index}"]["addresses"][0] for index in range(20)])

        for line in (
            "vm rename portal0 elsewhere", "vm tag set portal1 more x", "vm firewall portal2 --clear", "vm set portal3 --memory 96M",
            "vm stop portal4", "vm delete portal4 --disks", "rule delete portal-apart", "network set portal --range 10.8.0.0/24",
        ):
            ovm(line)
        self.apply((2, 6, 0))
        self.assertEqual(read("vm show portal0")["uuid"], made["portal0"]["uuid"])
        self.assertEqual(read("vm show portal1")["tags"], dict(role="portal"))
        self.assertEqual(read("vm show portal2")["firewall"], ["tcp:22", "tcp:443"])
        self.assertEqual(read("vm show portal3")["requirements"]["memoryMiB"], 128)
        self.assertIn(sorted(made), [plan["machines"] for plan in read("backup plan ls")["plans"]])

        self.tofu("destroy -auto-approve")
        for noun in ("vm", "disk", "network", "rule", "group", "backup plan"):
            self.assertNotIn("portal", " ".join(names(noun)))

    def test_the_manual_has_each_attribute(self):
        schemas = json.loads(self.tofu("providers schema -json"))["provider_schemas"]["ovm.invalid/ovm/ovm"]
        schemas = [*schemas["resource_schemas"].values(), *schemas["data_source_schemas"].values()]

        self.assertEqual([name for schema in schemas for name in schema["block"]["attributes"] if f"`{name}`" not in MANUAL], [])


class Changes(Project):
    def test_a_user_changes_a_machine_in_place_and_no_secret_is_shown(self):
        self.provider["pool"] = str(ANNA)
        first = dict(
            name="life", template="linux", memory_mib=256, max_memory_mib=512, disks_mib=[1024, 16], ssh_keys=[KEY + "\n"], running=True,
            interfaces=[dict(network="shop", addresses=["10.0.20.200"])], user_data="#!/bin/sh\necho hunter1\n", max_vcpus=2,
            firewall=["tcp:22-22:10.0.0.1/32"], tags={"role": "web", "a/b": "ä" * 100, "bare": ""})
        second = first | dict(
            name="lived", memory_mib=512, vcpus=2, disks_mib=[1024, 32], user="anna", dns=["FD00:0::1"], tags=dict(role="db"), firewall=[],
            interfaces=[dict(network="inner", addresses=["FD00:9::0:77"]), dict(network="shop")], autostart=False, protect="off",
            user_data="#!/bin/sh\necho hunter22\n", network_config="version: 2 # hunter3", description='The "first" one')
        third = second | dict(memory_mib=1024, max_memory_mib=1024, interfaces=[dict(network="inner")], user_data="")

        output = self.apply((1, 0, 0), vm=first)
        before = read("vm show life")
        output += self.apply((0, 1, 0), vm=second)
        after = read("vm show lived")
        self.assertEqual((before["addresses"], after["uuid"], after["bootedAt"]), (["10.0.20.200"], before["uuid"], before["bootedAt"]))
        self.assertEqual((after["cloudInit"]["userDataBytes"], read("disk show life-disk2")["sizeMiB"]), (24, 32))
        self.assertIn("fd00:9::77", self.state("vm")["addresses"])

        ovm("vm stop lived")
        ovm("vm cloud-init set lived --user-data none")
        output += self.apply((0, 1, 0))
        self.assertEqual(read("vm show lived")["cloudInit"]["userDataBytes"], 24)

        self.refuse("plan", "allow_restart", vm=third)
        self.refuse("plan", "wrong", vm=third | dict(allow_restart=True, cpu="wrong"))
        self.refuse("apply -auto-approve", "memory", vm=third | dict(allow_restart=True, max_memory_mib=512))
        self.assertEqual(read("vm show lived")["status"], "Running")
        output += self.apply((0, 1, 0), vm=third | dict(allow_restart=True))
        last = read("vm show lived")
        self.assertEqual((last["status"], last["requirements"]["memoryMiB"], len(last["interfaces"])), ("Running", 1024, 1))
        self.assertNotIn("hunter", output + "".join(file.read_text() for file in self.folder.glob("terraform.tfstate*")))
        self.assertNotIn(json.loads(ANNA.read_text())["token"], output + (self.folder / "terraform.tfstate").read_text())

    def test_a_rule_loses_a_machine_that_the_run_deletes(self):
        vm = dict(SMALL, name="pair${count.index}", running=False)
        rule = dict(name="pair", kind="affinity", machines="${ovm_vm.it[*].id}")
        self.apply((3, 0, 0), vm=vm | dict(count=2), rule=rule)

        self.refuse("plan", "at least two", vm=vm | dict(count=2), rule=rule | dict(machines=["pair0"]))
        self.apply((0, 1, 1), vm=vm | dict(count=1), rule=rule)

        self.assertEqual(read("rule show pair")["machines"], ["pair0"])

    def test_an_attached_disk_follows_its_machine_out_of_a_deleted_group(self):
        vm = dict(SMALL, name="member", running=False, attached_disks=dict(xvdf="${ovm_disk.it.name}"))
        disk = dict(name="follower", size_mib=8, delete_data=True)

        def apply(group):
            machine = vm | (dict(group=f"${{ovm_group.{group}.name}}") if group else {})
            groups = dict(ovm_group={group: dict(name=group)}) if group else {}
            self.write_blocks(resource=dict(ovm_vm=dict(it=machine), ovm_disk=dict(it=disk)) | groups)
            self.tofu("apply -auto-approve")

        for group in (None, "ward1", "ward2"):
            apply(group)
        self.assertEqual(read("disk show follower")["group"], "ward2")
        self.tofu("destroy -auto-approve")

        self.assertEqual({"ward1", "ward2"} & {*names("group")}, set())

    def test_the_plan_keeps_a_group_in_which_a_disk_would_stay(self):
        vm = dict(SMALL, name="lodger", running=False, delete_disks=True, attached_disks=dict(xvdf="${ovm_disk.it.name}"))
        disk = dict(name="luggage", size_mib=8, delete_data=True)
        member = vm | dict(group="${ovm_group.it.name}")
        self.apply((2, 0, 0), vm=vm, disk=disk)
        self.write(vm=member, disk=disk, group=dict(name="hostel"))
        self.tofu("apply -auto-approve")

        self.refuse("plan", "disk luggage would stay in it", disk=disk)
        self.apply((0, 1, 0), vm=member | dict(attached_disks={}), disk=disk, group=dict(name="hostel"))
        self.refuse("plan", "disk luggage would stay in it", vm=vm | dict(attached_disks={}, group="shop"), disk=disk)

        self.apply((0, 2, 1), vm=vm | dict(attached_disks={}, group="shop"), disk=disk | dict(group="shop"))
        self.assertNotIn("hostel", names("group"))

    def test_each_resource_is_imported_and_changed(self):
        group = ["${ovm_group.it.name}"]
        first = dict(
            group=dict(name="lab", vcpu_limit=8),
            disk=dict(name="lab", size_mib=8),
            vm=dict(name="lab", memory_mib=64, disks_mib=[8], running=False, tags=dict(disk="is ${ovm_disk.it.id}")),
            network=dict(name="lab", kind="vlan", vlan=77, ranges=["10.7.0.0/24"], gateways=["10.7.0.1"], groups=group),
            rule=dict(name="lab", kind="affinity", strength="soft", scope="pool", machines=["${ovm_vm.it.name}", "web01"]),
            backup_plan=dict(name="lab", groups=group, keep=dict(daily=3)))
        new = dict(
            group=dict(name="lab2", vcpu_limit=0),
            disk=dict(name="lab2", size_mib=16),
            vm=dict(name="lab2", group=group[0], hostname="lab.example.org", start_order=2, preferred_servers=["alpha"]),
            network=dict(ranges=["10.7.0.9-99/24", "FD00:7::/64"], excluded=["10.7.0.20-29"], firewall=["udp:53"], mtu=1400, dhcp=False),
            rule=dict(machines=["${ovm_vm.it.id}"], tags=["lab"]),
            backup_plan=dict(at="3:05", days=["sun", "mon"], keep=dict(last=2, daily=0), enabled=False, tags=["lab"]))
        self.apply((6, 0, 0), **first)

        (self.folder / "terraform.tfstate").unlink()
        (self.folder / "import.tf.json").write_text(json.dumps({"import": [dict(to=f"ovm_{kind}.it", id="lab") for kind in first]}))
        self.assertIn("6 imported", self.apply((0, 0, 0)))
        self.apply((0, 6, 0), **{kind: first[kind] | new[kind] for kind in first})

        self.assertEqual((read("rule show lab")["machines"], read("network show lab")["groups"]), (["lab2"], ["lab2"]))
        self.assertEqual(read("rule show lab")["scope"], "pool")


class Limits(Project):
    def test_limits_are_set_changed_repaired_and_imported(self):
        ovm("vm create pattern --memory 64M --disk 8M --network shop")
        ovm("vm set pattern --cpu-cap 20 --cpu-weight 64 --disk-iops 300")
        ovm("template create pattern --name limited")
        vm = dict(name="tame", interfaces=[], cpu_cap=50, disk_iops=0, disk_mib_per_second=40, interface_mbps=100)
        self.refuse("plan", "`disk_iops` cannot be 5", vm=vm | dict(template="limited", disk_iops=5))

        self.apply((1, 0, 0), vm=vm | dict(template="limited"))
        before = read("vm show tame")
        self.assertEqual(before["limits"], dict(cpuCap=50, cpuWeight=64, diskMiBPerSecond=40, interfaceMbps=100))

        self.refuse("plan", "from 10 to", vm=vm | dict(disk_iops=5))
        ovm("vm set tame --cpu-weight 32 --nic-rate 7")
        self.apply((0, 1, 0), vm=vm | dict(cpu_cap=0, disk_iops=500))
        after = read("vm show tame")
        self.assertEqual(after["limits"], dict(cpuWeight=32, diskIOPS=500, diskMiBPerSecond=40, interfaceMbps=100))
        self.assertEqual((after["status"], after["bootedAt"]), ("Running", before["bootedAt"]))

        (self.folder / "terraform.tfstate").unlink()
        self.tofu("import ovm_vm.it tame")
        self.tofu("plan -detailed-exitcode")
        self.assertEqual([self.state("vm")[name] for name in ("cpu_cap", "cpu_weight", "disk_iops")], [0, 32, 500])


class Networks(Project):
    NET = "${ovm_network.it.name}"

    def interfaces(self, name):
        return [(each["mac"], each["bridge"], each.get("addresses")) for each in read(f"vm show {name}")["interfaces"]]

    def test_an_interface_keeps_its_mac_address_in_any_place(self):
        one, two, three = (dict(network="inner", addresses=[f"10.9.0.{number}"]) for number in (201, 202, 203))
        vm = dict(SMALL, name="router")
        self.apply((1, 0, 0), vm=vm | dict(interfaces=[one, two, three]))
        before = self.interfaces("router")

        self.apply((0, 1, 0), vm=vm | dict(interfaces=[two, three]))
        self.assertEqual(self.interfaces("router"), before[1:])

        self.apply((0, 1, 0), vm=vm | dict(interfaces=[three, dict(network="shop"), two]))
        after = self.interfaces("router")
        self.assertEqual(after[:2], before[1:])
        self.assertEqual(self.state("vm")["mac_addresses"], [after[1][0], after[2][0], after[0][0]])
        self.assertEqual(self.state("vm")["address"], "10.9.0.203")

        self.apply((0, 1, 0), vm=vm | dict(interfaces=[dict(network="inner"), two]))
        self.assertEqual(self.interfaces("router"), before[1:])

    def test_a_machine_moves_in_the_run_that_deletes_its_network(self):
        network = dict(name="first", kind="private", ranges=["10.6.0.0/24"])
        vm = dict(SMALL, name="mover", interfaces=[dict(network=self.NET, addresses=["10.6.0.200"])])
        self.apply((2, 0, 0), network=network, vm=vm)
        before = read("vm show mover")

        self.refuse("plan", "cannot be replaced", network=network | dict(kind="vlan", vlan=66), vm=vm)
        self.refuse("plan", "still needs it", vm=vm | dict(interfaces=[dict(network="first")]))
        self.apply((1, 1, 1), network=network | dict(name="second"), vm=vm)
        self.assertEqual(self.interfaces("mover"), [(before["interfaces"][0]["mac"], "second", ["10.6.0.200/24"])])

        moved = vm | dict(interfaces=[dict(network="inner")])
        self.apply((0, 1, 1), vm=moved)

        self.assertEqual({"first", "second"} & {*names("network")}, set())
        self.assertEqual(read("vm show mover")["bootedAt"], before["bootedAt"])

    def test_an_element_that_the_plan_shows_unchanged_keeps_its_interface(self):
        shop, inner = dict(network="shop"), dict(network="inner")
        vm = dict(SMALL, name="twins")
        self.apply((1, 0, 0), vm=vm | dict(interfaces=[shop, shop]))
        before = self.interfaces("twins")

        for elements in ([inner, shop], [shop, shop], [inner, shop, inner]):
            self.apply((0, 1, 0), vm=vm | dict(interfaces=elements))
            after = self.interfaces("twins")
            self.assertEqual((after[0][:2], after[1]), ((before[0][0], elements[0]["network"]), before[1]))
            self.assertEqual(self.state("vm")["mac_addresses"], [each[0] for each in after])

    def test_machines_leave_a_network_whose_key_is_dropped(self):
        def blocks(*keys):
            interfaces = [dict(network=f'${{ovm_network.it["{keys[0]}"].name}}')]
            network = dict(for_each=dict.fromkeys(keys, ""), name="${each.key}", kind="private")
            return dict(network=network, vm=dict(SMALL, name="wanderer", interfaces=interfaces))

        self.apply((3, 0, 0), **blocks("east", "west"))
        mac = self.interfaces("wanderer")[0][0]

        self.apply((0, 1, 1), **blocks("west"))

        self.assertEqual(([each[:2] for each in self.interfaces("wanderer")], "east" in names("network")), ([(mac, "west")], False))

    def test_plan_and_run_name_a_network_that_stays_for_the_machine_of_another(self):
        self.apply((1, 0, 0), network=dict(name="lent", kind="private"))
        ovm("vm create stranger --memory 64M --network lent")
        self.write()

        plan, applied = (" ".join(self.tofu(line).split()) for line in ("plan -out=plan", "apply plan"))

        self.assertIn("network lent stays in the pool, unless this run takes it from: stranger", plan)
        self.assertIn("ovm network show lent", applied)
        self.assertEqual([each["vm"] for each in read("network show lent")["interfaces"]], ["stranger"])

    def test_the_plan_has_the_refusals_of_the_pool(self):
        vm = dict(SMALL, name="never")
        new = dict(name="never", kind="private", ranges=["10.5.0.0/24"])

        self.refuse("plan", "web01", vm=vm | dict(name="web01"))
        self.refuse("plan", "nowhere", vm=vm | dict(interfaces=[dict(network="nowhere")]))
        self.refuse("plan", "10.4.0.7", network=new, vm=vm | dict(interfaces=[dict(network=self.NET, addresses=["10.4.0.7"])]))
        self.refuse("plan", "shop", network=new | dict(kind="vlan", vlan=20))
        self.refuse("plan", "Another resource has the vm never", vm=vm | dict(count=2))


class Files(Project):
    def test_files_and_heredocs_work_as_people_save_them(self):
        pool = self.folder / "pool.json"
        pool.touch(0o600)
        (self.folder / "keys").write_bytes(f"\ufeff{KEYS[0]} \r\n\r\n# Ben\r\n{KEYS[1]}\r\n".encode())
        (self.folder / "script").write_bytes("\ufeff#!/bin/sh\r\necho 1\r\n".encode())
        (self.folder / "vm.tf").write_text("""
            resource "ovm_vm" "it" {
              name        = "saved"
              memory_mib  = 64
              interfaces  = []
              ssh_keys    = [file("keys")]
              user_data   = file("script")
              description = <<-END
                The portal
                  of the clinic
              END
            }""")
        self.provider["pool"] = str(pool)
        self.write()

        for encoding, added in [("utf-8-sig", 1), ("utf-16", 0)]:
            pool.write_text(json.dumps(json.loads(ANNA.read_text()), indent=2) + " \n", encoding, newline="\r\n")
            self.apply((added, 0, 0))

        machine = read("vm show saved")
        self.assertEqual((machine["description"], machine["cloudInit"]["keys"]), ("The portal of the clinic", KEYS))
        self.assertEqual(machine["cloudInit"]["userDataBytes"], len("#!/bin/sh\necho 1\n"))

    def test_data_sources_read_the_objects_of_others(self):
        sources = dict(template="linux", network="shop", vm="web01")
        self.write_blocks(
            data={f"ovm_{kind}": dict(it=dict(name=name)) for kind, name in sources.items()},
            output={kind: dict(value=f"${{data.ovm_{kind}.it}}") for kind in sources})

        self.apply((0, 0, 0))

        found = {kind: output["value"] for kind, output in json.loads(self.tofu("output -json")).items()}
        machine = read("vm show web01")
        self.assertEqual(found["template"]["disks_mib"], [disk["sizeMiB"] for disk in read("template show linux")["disks"]])
        self.assertEqual((found["network"]["vlan"], found["network"]["gateways"]), (20, ["10.0.20.1"]))
        self.assertEqual(found["vm"]["id"], machine["uuid"])
        self.assertEqual(found["vm"]["mac_addresses"], [each["mac"] for each in machine["interfaces"]])
        self.write_blocks(data=dict(ovm_vm=dict(it=dict(name="nobody"))))
        self.refuse("plan", "has no nobody")

    def test_pip_refuses_a_library_with_another_hash(self):
        copy = shutil.copytree(ROOT / "Deploy/terraform", self.folder / "terraform")
        requirements = copy / "requirements.txt"
        requirements.write_text(re.sub(r"sha256:\w+", "sha256:" + "0" * 64, requirements.read_text()))

        output = run("env", f"HOME={self.folder}", f"XDG_CONFIG_HOME={PIP_SETTINGS}", copy / "install.sh", status=1)

        self.assertIn("DO NOT MATCH THE HASHES", output)


class Secrets(Project):
    VM = dict(SMALL, running=False, user_data="#!/bin/sh\r\necho hunter1\r\n", network_config="version: 2 # hunter2")

    def stored(self):
        return (self.folder / "terraform.tfstate").read_text()

    def test_a_state_of_release_0_1_0_has_an_empty_plan_and_loses_its_secrets(self):
        commit = (ROOT / "Tests/Releases/0.1.0/commit").read_text().strip()
        installed = TOOLS / ".local/share/ovm/terraform/provider"
        listed = run("git", "-C", ROOT, "ls-tree", "--name-only", commit, "Deploy/terraform/provider/")
        files = {installed / Path(name).name: name for name in listed.split()}
        present = {file: file.read_text() for file in files}
        vm = self.VM | dict(name="elder", interfaces=[dict(network="shop"), dict(network="inner", addresses=["10.9.0.210"])])
        try:
            for file, name in files.items():
                file.write_text(run("git", "-C", ROOT, "show", f"{commit}:{name}"))
            self.apply((1, 0, 0), vm=vm)
        finally:
            for file, text in present.items():
                file.write_text(text)
        self.assertIn("hunter1", self.stored())

        self.tofu("plan -detailed-exitcode")
        self.apply((0, 0, 0))
        self.assertNotIn("hunter", self.stored())

        self.apply((0, 1, 0), vm=vm | dict(user_data="#!/bin/sh\necho hunter3\n"))
        self.assertEqual(read("vm show elder")["cloudInit"]["userDataBytes"], 23)
        self.assertNotIn("hunter", self.stored())

    def test_ignored_texts_stay_when_something_else_changes(self):
        vm = self.VM | dict(name="settled", lifecycle=dict(ignore_changes=["user_data", "network_config"]))
        self.apply((1, 0, 0), vm=vm)
        before = read("vm show settled")["cloudInit"]

        self.apply((0, 1, 0), vm=vm | dict(user_data="#cloud-config\n", network_config="version: 2", description="other"))

        after = read("vm show settled")
        self.assertEqual((after["cloudInit"], after["description"]), (before, "other"))

    def test_a_program_without_write_only_attributes_keeps_them_in_its_state(self):
        self.program = TOOLS / "older/bin/tofu"
        vm = self.VM | dict(name="former")

        self.apply((1, 0, 0), vm=vm)
        self.apply((0, 1, 0), vm=vm | dict(user_data="#cloud-config\n"))

        self.assertEqual((self.state("vm")["user_data"], read("vm show former")["cloudInit"]["userDataBytes"]), ("#cloud-config\n", 14))


class RandomEdits(Project):
    def test_each_plan_that_passes_is_applied_and_the_next_one_is_empty(self):
        for seed in os.environ.get("SEEDS", "1 2").split():
            editor = Editor(int(seed))
            self.carry_out(editor, expects_refusal=False)
            passed = 0
            count = int(os.environ.get("EDITS", 30))
            for step in range(count):
                edits, former = editor.edit()
                print(f"seed {seed}, step {step}: {' '.join(edits)}", file=sys.stderr)
                if self.carry_out(editor):
                    passed += 1
                else:
                    editor.resources = former
            # A provider that refuses everything must not pass.
            self.assertGreaterEqual(passed, count / 3)
            editor.resources = dict.fromkeys(editor.resources, {})
            self.carry_out(editor, expects_refusal=False)

    def carry_out(self, editor, expects_refusal=True):
        """Returns False if the plan is refused."""
        self.write_blocks(resource={f"ovm_{kind}": resources for kind, resources in editor.resources.items() if resources})
        before = self.fixed_interfaces(editor)
        plan = subprocess.run([TOFU, f"-chdir={self.folder}", "plan", "-out=plan"], capture_output=True, text=True, timeout=600)
        if plan.returncode:
            self.assertTrue(expects_refusal, plan.stderr)
            # Each refusal is one of the provider, and none is a crash or a breach of the protocol.
            errors = re.findall(r"Error: (.*)", plan.stderr)
            self.assertTrue(errors and all(error.startswith("ovm_") for error in errors), plan.stderr)
            print("  refused:", " ".join(plan.stderr.split("Error: ")[1].strip().split("\n\n")[-1].split()), file=sys.stderr)
            return False
        self.tofu("apply plan")
        self.tofu("plan -detailed-exitcode")
        self.compare(editor)
        after = self.fixed_interfaces(editor)
        self.assertEqual({key: after[key] for key in before if key in after}, {key: before[key] for key in before if key in after})
        return True

    def machines(self, editor):
        return [read(f"vm show {name}") for name in names("vm") if name.startswith(editor.prefix)]

    def fixed_interfaces(self, editor):
        """The MAC address of each interface, by its machine, its network and its addresses."""
        return {
            (machine["uuid"], each["bridge"], *each.get("addresses", [])): each["mac"]
            for machine in self.machines(editor) for each in machine["interfaces"]}

    def compare(self, editor):
        """Looks at the pool with the command line, because the provider could be wrong about it."""
        for kind, resources in editor.resources.items():
            present = {name for name in names(kind) if name.startswith(editor.prefix) and "-disk" not in name}
            self.assertEqual(present, {each["name"] for each in resources.values()})
        machines = {machine["name"]: machine for machine in self.machines(editor)}
        for wanted in editor.resources["vm"].values():
            machine = machines[wanted["name"]]
            networks = sorted(editor.name_of(each["network"]) for each in wanted["interfaces"])
            self.assertEqual(sorted(each["bridge"] for each in machine["interfaces"]), networks)
            addresses = {address for each in wanted["interfaces"] for address in each.get("addresses", [])}
            self.assertLessEqual(addresses, {*machine.get("addresses", [])})
            self.assertEqual(machine["status"], "Running" if wanted.get("running", True) else "PoweredOff")
            self.assertEqual(machine["requirements"]["memoryMiB"], wanted["memory_mib"])
            self.assertEqual(len(machine["disks"]), len(wanted["disks_mib"]) + len(wanted["attached_disks"]))


class Data(Project):
    def test_no_change_and_no_destroy_loses_data(self):
        disk = dict(name="records", size_mib=8)
        vm = dict(SMALL, name="keeper", template="linux", disks_mib=[1024, 8], attached_disks=dict(xvdf="${ovm_disk.it.name}"))
        self.apply((2, 0, 0), vm=vm, disk=disk)
        files = [Path(read(f"disk show {name}")["path"]) for name in ("records", "keeper-disk2")]
        data = os.urandom(8 << 20)
        for file in files:
            file.write_bytes(data)

        self.refuse("plan", "can only grow", vm=vm | dict(disks_mib=[1024]), disk=disk)
        self.refuse("plan", "tofu taint", vm=vm | dict(template="other"), disk=disk)
        self.refuse("plan", "never shrinks", vm=vm, disk=disk | dict(size_mib=4))
        ovm("disk rename records moved")
        self.apply((0, 2, 0), vm=vm, disk=disk)
        ovm("vm lock keeper")
        self.refuse("destroy -auto-approve", "ovm vm unlock keeper")
        self.assertEqual(read("vm show keeper")["status"], "Running")
        ovm("vm unlock keeper")
        self.tofu("taint ovm_vm.it")
        self.assertIn("keeper-disk2", self.apply((1, 0, 1), vm=vm | dict(delete_disks=True), disk=disk))
        self.tofu("destroy -auto-approve")

        self.assertEqual([file.read_bytes() == data for file in files], [True, True])
        self.assertEqual([name for name in names("disk") if name.startswith("keeper")], ["keeper-disk1", "keeper-disk2"])

    def test_a_lower_count_deletes_disks_with_their_machines(self):
        def blocks(count):
            vm = dict(SMALL, name="shard${count.index}", running=False, attached_disks=dict(xvdf="${ovm_disk.it[count.index].name}"))
            return dict(vm=vm | dict(count=count), disk=dict(count=count, name="shard${count.index}", size_mib=8, delete_data=True))

        self.apply((4, 0, 0), **blocks(2))

        self.apply((0, 0, 2), **blocks(1))

        self.assertEqual([name for noun in ("vm", "disk") for name in names(noun) if name.startswith("shard")], ["shard0"] * 2)

    def test_the_plan_refuses_a_replacement_that_would_fail(self):
        ovm("vm create model --memory 64M --disk 8M --network shop")
        ovm("template create model --name mould")
        ovm("template approve mould")
        fixed = dict(network="inner", addresses=["10.9.0.220"])
        vm = dict(name="phoenix", memory_mib=64, running=False, interfaces=[fixed])
        replace = "apply -auto-approve -replace=ovm_vm.it"
        self.apply((1, 0, 0), vm=vm | dict(template="mould"))
        uuid = read("vm show phoenix")["uuid"]

        ovm("template delete mould")
        self.refuse(replace, 'no template "mould"')
        self.write(vm=vm)
        ovm("vm lock phoenix")
        self.refuse("plan -replace=ovm_vm.it", "ovm vm unlock phoenix")
        ovm("vm unlock phoenix")
        self.tofu("taint ovm_vm.it")
        ovm("snapshot create phoenix one")
        self.refuse("plan", "has snapshots", vm=vm | dict(delete_disks=True))
        ovm("snapshot delete phoenix one")
        self.refuse(replace, "nowhere", vm=vm | dict(interfaces=[dict(network="nowhere")]))
        self.refuse(replace, "nobody", vm=vm | dict(group="nobody"))
        taken = dict(network="shop", addresses=read("vm show model")["addresses"])
        self.refuse(replace, "model", vm=vm | dict(interfaces=[taken]))
        self.assertEqual(read("vm show phoenix")["uuid"], uuid)

        # The new machine gets the name and the address of the former one.
        self.apply((1, 0, 1), vm=vm)
        self.assertEqual(self.state("vm")["address"], "10.9.0.220")

    def test_a_replacement_needs_room_in_the_quota_for_the_disks_that_stay(self):
        ovm("group create tight --disk 24M")
        vm = dict(SMALL, name="squeezed", group="tight", running=False, disks_mib=[16])
        replace = "apply -auto-approve -replace=ovm_vm.it"
        self.apply((1, 0, 0), vm=vm)

        self.refuse(replace, "disk quota")
        self.apply((0, 1, 0), vm=vm | dict(delete_disks=True))
        self.refuse(replace, "disk quota", vm=vm | dict(delete_disks=True, disks_mib=[32]))
        self.assertEqual(read("vm show squeezed")["uuid"], self.state("vm")["id"])

        self.write(vm=vm | dict(delete_disks=True, disks_mib=[24]))
        self.assertIn("1 added, 0 changed, 1 destroyed", self.tofu(replace))

    def test_a_rollback_and_a_restore_of_an_attached_disk_are_not_undone(self):
        vm = dict(SMALL, name="past", running=False, disks_mib=[8], attached_disks=dict(xvdf="${ovm_disk.it.name}"), delete_disks=True)
        self.apply((2, 0, 0), vm=vm, disk=dict(name="charts", size_mib=8))
        data = os.urandom(8 << 20)
        Path(read("disk show charts")["path"]).write_bytes(data)

        ovm("snapshot create past one")
        ovm("snapshot rollback past one")
        self.apply((0, 0, 0))
        ovm("backup run past")
        ovm("backup restore --in-place", read("backup ls past")["backups"][0]["id"])
        restored = Path(read("vm show past")["disks"][1]["path"])
        self.refuse("plan", "ovm vm disk detach past xvdf")
        self.tofu("destroy -auto-approve")

        self.assertTrue(restored.read_bytes() == data)

    def test_an_object_with_a_former_name_or_uuid_is_left_alone(self):
        self.apply((2, 0, 0), vm=dict(SMALL, name="gone", running=False), disk=dict(name="scratch", size_mib=8, delete_data=True))
        (self.folder / "vm.cfg").write_text(f'name = "gone"\ntype = "hvm"\nmemory = 64\nuuid = "{self.state("vm")["id"]}"\n')
        ovm("vm delete gone")
        ovm(f"vm create -f {self.folder}/vm.cfg --pool {ANNA}")
        ovm("disk rename scratch scratch2")
        ovm("disk create scratch --size 8M")

        self.refuse("plan", "has its UUID")
        self.tofu("state rm ovm_vm.it")
        self.tofu("destroy -auto-approve")

        self.assertEqual([name for name in names("disk") if name.startswith("scratch")], ["scratch"])


class Faults(Project):
    def test_a_server_with_another_key_gets_no_request(self):
        self.use_servers(lambda servers: [server | dict(key="0" * 64) for server in servers])
        self.provider["timeout_seconds"] = 1

        self.refuse("apply -auto-approve", "does not have the key", vm=dict(SMALL, name="spied"))

        self.assertNotIn("spied", names("vm"))

    def test_a_write_whose_answer_is_lost_happens_once(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        host, _, port = json.loads(ANNA.read_text())["servers"][0]["query"].rpartition(":")
        dropped = threading.Event()

        def relay():
            # The plans come first, each with its own connection.
            while True:
                with listener.accept()[0] as client, socket.create_connection((host, port)) as server, suppress(ConnectionError):
                    while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                        if source is server and "once" in names("vm"):
                            listener.close()
                            return dropped.set()
                        (client if source is server else server).sendall(data)

        threading.Thread(target=relay, daemon=True).start()
        self.use_servers(lambda servers: [servers[0] | dict(query=f"127.0.0.1:{listener.getsockname()[1]}"), *servers[1:]])
        self.write(vm=dict(SMALL, name="once", disks_mib=[8]))

        self.tofu("apply -auto-approve")

        self.assertTrue(dropped.is_set())
        self.assertEqual(self.state("vm")["id"], read("vm show once")["uuid"])
        self.assertEqual([name for name in names("disk") if name.startswith("once")], ["once-disk1"])

    def test_the_state_has_a_machine_whose_creation_was_interrupted(self):
        self.provider["timeout_seconds"] = 120
        self.write(vm=dict(SMALL, name="silent", wait_for_address=True))
        command = [TOFU, f"-chdir={self.folder}", "apply", "-auto-approve"]

        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True) as tofu:
            next(line for line in tofu.stdout if "Still creating" in line and "silent" in names("vm"))
            os.killpg(tofu.pid, signal.SIGINT)
            self.assertIn("was interrupted", tofu.communicate()[1])

        self.assertEqual(self.state("vm")["id"], read("vm show silent")["uuid"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
