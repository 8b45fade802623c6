#!/usr/bin/env python3
"""test.py OVM [TEST...]: tests Deploy/ansible with the ansible-core of the PATH, against a demonstration pool."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
OVM = Path(sys.argv.pop(1)).resolve()
FOLDER = Path(tempfile.mkdtemp(prefix="ovm-ansible-"))
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMYcuxBIHDIKi2eEeq5V1NLG0EwH6qb74QuKR8kWTQB8 anna"
ANNA = str(FOLDER / "anna.json")


def run(*arguments, **environment):
    done = subprocess.run(
        arguments, cwd=FOLDER, env=dict(os.environ, **environment), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        raise AssertionError(f"{arguments} has failed:\n{done.stdout[-4000:]}{done.stderr}")
    return done.stdout


def ovm(line, *more):
    return run(OVM, *line.split(), *more)


def write(name, text):
    path = FOLDER / name
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o700 if text.startswith("#!") else 0o600)
    return str(path)


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, FOLDER)
    unittest.addModuleCleanup(ovm, "pool demo --dir pool --stop")
    # This `ovm` records what the process list would show.
    write("bin/ovm", f'#!/bin/sh\necho "$*" >> "{FOLDER}/arguments"\nexec "{OVM}" "$@"\n')
    write(".ssh/id_ed25519.pub", KEY + "\n")
    os.environ.update(
        HOME=str(FOLDER), PATH=f"{FOLDER}/bin:{os.environ['PATH']}", OVM_POOL=f"{FOLDER}/pool/pool.json", LC_ALL="C.UTF-8",
        ANSIBLE_COLLECTIONS_PATH=str(ROOT / "Deploy/ansible"), ANSIBLE_PIPELINING="1",
        ANSIBLE_REMOTE_TMP=f"{FOLDER}/tmp", PYTHONDONTWRITEBYTECODE="1")
    ovm(f"pool demo --small --servers 1 --without-holders --detach --dir {FOLDER}/pool")
    ovm("group create shop")
    ovm("template approve linux")
    ovm("network create inner --private --everyone --range 10.9.0.0/24 --range fd00:9::/64")
    ovm("account create anna --role user --group shop --pool-file", ANNA)


def vm(name, **options):
    return {"ovm.pool.vm": dict(options, name=name)}


def power(name, state, **options):
    return {"ovm.pool.vm_power": dict(options, name=name, state=state)}


def expect(task, condition, **keywords):
    return [dict(task, register="r", failed_when=f"not ({condition})", **keywords)]


def changes(task):
    """The check announces a change, the run makes it, and a second run finds nothing to do."""
    changed = "r.changed and r.msg is undefined and r.diff.before != r.diff.after"
    return expect(task, changed, check_mode=True) + expect(task, changed) + stays(task)


def stays(task):
    return expect(task, "not r.changed and r.msg is undefined and r.diff.before == r.diff.after")


def fails(task, words, **keywords):
    return expect(task, f"not r.changed and {words!r} in r.msg | default('')", **keywords)


def play(*parts, inventory=("-i", "localhost,"), **environment):
    variables = dict(ansible_python_interpreter="{{ ansible_playbook_python }}")
    plays = [dict(hosts="localhost", connection="local", gather_facts=False, vars=variables, tasks=sum(parts, []))]
    return run("ansible-playbook", "-v", "--diff", *inventory, write("play.json", json.dumps(plays)), **environment)


def show(name):
    return json.loads(ovm("vm show --fresh -o json", name))


def inventory(**options):
    path = write("test.ovm.yml", json.dumps(dict(options, plugin="ovm.pool.machines", strict=True)))
    output = run("ansible-inventory", "-i", path, "--list", ANSIBLE_INVENTORY_UNPARSED_FAILED="1")
    # Some releases of Ansible mark unsafe texts in this output.
    return json.loads(output, object_hook=lambda value: value.get("__ansible_unsafe", value))


class ModuleTests(unittest.TestCase):
    def test_a_user_creates_changes_and_deletes_a_machine(self):
        first = dict(
            template="linux", memory="512M", disks=["1G", "16M"], networks=["shop"], addresses=["10.0.20.200"], ssh_keys=[KEY + "\n"],
            user_data="#!/bin/sh\necho hunter1\n", firewall=["tcp:22-22:10.0.0.1/32"], tags=dict(role="web", old=1), group="shop")
        second = dict(
            first, memory="1G", vcpus=2, disks=["1G", "32M"], networks=["shop", "inner"], addresses=["10.0.20.201/24"], user="anna",
            dns=["FD00:0::1"], firewall=["udp:53", "tcp:443"], tags=dict(role="-db", old=None), autostart=False, protect="off",
            preferred_servers=["alpha"], gateways=["10.0.20.1"], hostname="one.example.org", search_domains=["example.org"],
            network_config="version: 2 # hunter3", unplugged=True)
        same_size = dict(user_data="#!/bin/sh\necho hunter2\n", network_config="version: 2 # hunter4")
        empty = dict(ssh_keys=[], dns=[], firewall=[], user_data="", network_config="", search_domains=[], preferred_servers=[])

        output = play(*(changes(vm("life", **options)) for options in (first, second, same_size, empty)), OVM_POOL=ANNA)
        # Other groups use the network too, so only a manager lets the guest set its address.
        own_address = vm("life", addresses=["10.0.20.202/24"], own_address=True)
        play(fails(own_address, "Only a manager"), OVM_POOL=ANNA)
        self.assertEqual(show("life")["addresses"][0], "10.0.20.201")
        play(changes(own_address))
        machine, arguments = show("life"), (FOLDER / "arguments").read_text()
        play(changes(vm("life", state="absent")), OVM_POOL=ANNA)

        self.assertEqual((machine["owner"], machine["requirements"]["memoryMiB"], machine["addresses"][0]), ("anna", 1024, "10.0.20.202"))
        self.assertNotIn("hunter", output + arguments)
        self.assertIn("life-disk1", ovm("disk ls --fresh -o name"))

    def test_sizes_as_people_write_them_and_no_gateway(self):
        wish = dict(memory="0.25GB", disks=["32 MB"], networks=["shop"], addresses=["10.0.20.210"])

        play(changes(vm("plain", **wish)), changes(vm("plain", **wish, gateways=["none"])))

        self.assertEqual((show("plain")["requirements"]["memoryMiB"], show("plain")["interfaces"][0]["gateways"]), (256, []))

    def test_files_of_windows_give_the_same_machine(self):
        texts = dict(keys=f"{KEY}\n{KEY}2\n", script="#!/bin/sh\necho grün\n")

        def task(encoding, mark="", end="\n"):
            found = {}
            for name, text in texts.items():
                path = FOLDER / f"{name}-{encoding}-{len(end)}"
                path.write_bytes((mark + text.replace("\n", end)).encode(encoding))
                found[name] = f"{{{{ lookup('file', '{path}') }}}}"
            return vm("saved", memory="64M", ssh_keys=[found["keys"]], user_data=found["script"])

        play(changes(task("utf-8", "\ufeff", "\r\n")), stays(task("utf-8")), fails(task("utf-16"), "is no text in UTF-8"))

    def test_a_value_that_cannot_be_changed_fails_before_any_change(self):
        ovm("vm create fixed --memory 256M --disk 32M --network inner")

        play(
            fails(vm("fixed", memory="512M", disks=["16M"]), "only enlarge"),
            fails(vm("fixed", disks=["32M", "32M"]), "missing disks"),
            fails(vm("fixed", networks=["shop"]), "nic detach", check_mode=True),
            fails(vm("fixed", repository="other"), "disk move"),
            fails(vm("fix*", state="absent"), "not the name of one"),
            fails(power("fixed", "started", pool=ANNA), "no virtual machine"),
            fails(vm("fixed", state="absent", pool="missing.json"), "missing.json"),
        )

        self.assertEqual(show("fixed")["requirements"]["memoryMiB"], 256)

    def test_a_machine_from_a_vm_cfg_is_compared_by_its_settings(self):
        text = 'name = "other"\ntype = "hvm"\nmemory = 256\nvif = ["bridge=inner"]\n'

        play(
            changes(vm("written", configuration=text)),
            fails(vm("written", configuration=text.replace("256", "512")), "memory"),
            changes(vm("written", addresses=["10.9.0.77"], cloud_init=True, group="shop")),
            changes(vm("written", cloud_init=False)),
        )

        self.assertEqual(len(show("written")["addresses"]), 2, "the IPv6 address stays")

    def test_limits_change_while_the_machine_runs_and_an_omitted_one_stays(self):
        first = vm("tame", memory="64M", networks=["inner"], cpu_cap=50, cpu_weight=64, disk_iops=500, disk_rate=40, nic_rate=100)
        play(changes(first))
        self.assertEqual(show("tame")["limits"], dict(cpuCap=50, cpuWeight=64, diskIOPS=500, diskMiBPerSecond=40, interfaceMbps=100))
        ovm("vm start tame")
        ovm("vm set tame --cpu-weight 32 --nic-rate 7")

        play(
            changes(vm("tame", memory="48M", cpu_cap=0, disk_iops=600, nic_rate=100)),
            fails(vm("tame", disk_iops=5), "from 10 to"),
            fails(vm("tame", cpu_cap=True), "whole number"),
        )

        machine = show("tame")
        self.assertEqual(machine["limits"], dict(cpuWeight=32, diskIOPS=600, diskMiBPerSecond=40, interfaceMbps=100))
        self.assertEqual((machine["status"], machine["requirements"]["memoryMiB"]), ("Running", 48))

    def test_an_option_replaces_the_limit_of_a_vm_cfg(self):
        text = 'name = "capped"\ntype = "hvm"\nmemory = 64\ncap = 50\ncpu_weight = 64\ndisk_iops = 500\n'

        play(
            changes(vm("capped", configuration=text, cpu_cap=80, disk_iops=0, disk_rate=40, nic_rate=100)),
            stays(vm("capped", configuration=text, cpu_cap=80, disk_iops=0)),
            fails(vm("capped", configuration=text, disk_iops=0), "in: cap."),
        )

        self.assertEqual(show("capped")["limits"], dict(cpuCap=80, cpuWeight=64, diskMiBPerSecond=40, interfaceMbps=100))

    def test_a_machine_gets_devices_and_the_features_of_its_server(self):
        ovm("device create card --pci alpha:03:00.0 --allow-root")
        ovm("device create dongle --usb alpha:1-2 --allow-root --group shop")

        play(
            changes(vm("licensed", memory="256M", networks=["inner"], cpu="host", devices=["dongle"])),
            changes(vm("licensed", devices=[])),
            fails(vm("licensed", devices=["dongel"]), "dongel"),
        )
        ovm("vm set licensed --maxmem 256M --device card")
        play(changes(vm("licensed", cpu="baseline", group="shop", devices=["dongle"])))

        machine = show("licensed")
        self.assertEqual((machine["cpu"], machine["requirements"]["devices"]), ("baseline", ["dongle"]))

    def test_the_power_state_follows_the_play(self):
        ovm("vm create lamp --memory 256M --disk 16M --network shop")

        play(
            changes(power("lamp", "started")),
            fails(vm("lamp", memory="8G"), "maxmem"),
            expect(power("lamp", "rebooted"), "r.changed and r.machine.status == 'Running'"),
            changes(power("lamp", "paused")),
            changes(power("lamp", "started")),
            changes(power("lamp", "stopped", force_after=60)),
            expect(power("lamp", "rebooted"), "r.changed and r.machine.status == 'Running'"),
            fails(vm("lamp", state="absent"), "force"),
            changes(vm("lamp", state="absent", force=True, delete_disks=True)),
            changes(power("win2003", "suspended")),
            expect(power("win2003", "started"), "r.changed and r.machine.status == 'Running'"),
        )

        self.assertNotIn("lamp-disk1", ovm("disk ls --fresh -o name"))


class InventoryTests(unittest.TestCase):
    def test_users_cannot_run_templates_or_take_the_names_of_groups(self):
        for name in ("sly", "localhost", "status_running"):
            ovm(f"vm create {name} --memory 256M --network shop --ssh-key .ssh/id_ed25519.pub --pool", ANNA)
        ovm("vm tag set sly a/b", "{{ 6 * 7 }}")

        found = inventory(compose=dict(copied="ovm_tags['a/b'] | default('')"), keyed_groups=[dict(key="ovm_owner", prefix="owner")])
        checks = ["hostvars.sly.ovm_tags['a/b'] | length == 11", "hostvars.sly.copied | length == 11"]
        play([{"assert": dict(that=checks)}], inventory=("-i", "test.ovm.yml"))

        hosts = found["_meta"]["hostvars"]
        self.assertEqual((hosts["sly"]["ansible_host"], hosts["sly"]["ansible_user"]), (show("sly")["addresses"][0], "ovm"))
        self.assertFalse({"localhost", "status_running"} & set(hosts))
        for group in ("tag_a_b", "group_shop", "status_poweredoff", "owner_anna"):
            self.assertIn("sly", found[group]["hosts"])
        self.assertIn("web01", found["server_alpha"]["hosts"])
        self.assertNotIn("web01", inventory(pool=ANNA)["_meta"]["hostvars"])

    def test_a_misspelt_key_is_refused(self):
        with self.assertRaisesRegex(AssertionError, r"unknown\s+key\s+`onyl`"):
            inventory(onyl="false")

    def test_a_seen_address_counts_only_on_request(self):
        # Simulated guests send no packets. So this program adds a seen address to the real answer: that of another machine.
        ovm("vm create victim --memory 256M --network shop --ip 10.0.20.222")
        ovm("vm create static --memory 256M --network xenbr0 --ip 192.0.2.7/24")
        state = json.loads(ovm("pool show -o json"))
        machines = {machine["name"]: machine for machine in state["machines"]}
        machines["web01"].update(addresses=["10.0.20.222"], requirements=machines["victim"]["requirements"])
        machines["erp-db01"]["addresses"] = ["192.0.2.1"]
        program = write("lying", f'#!/bin/sh\n[ "$1" != pool ] || exec cat {write("state", json.dumps(state))}\nexec ovm "$@"\n')

        careful, trusting = (inventory(program=program, seen_addresses=seen)["_meta"]["hostvars"] for seen in (False, True))

        names = ("victim", "static", "web01", "erp-db01")
        self.assertEqual([careful[name].get("ansible_host") for name in names], ["10.0.20.222", "192.0.2.7", None, None])
        self.assertEqual([trusting[name]["ansible_host"] for name in names], ["10.0.20.222", "192.0.2.7", "10.0.20.222", "192.0.2.1"])


class DocumentTests(unittest.TestCase):
    def test_the_examples_of_the_manual_work(self):
        for text, name in re.findall(r"```yaml\n(# (\S+)\n.*?)```", (ROOT / "docs/how-to/ansible.md").read_text(), re.DOTALL):
            write(name, text.replace("debian12", "linux"))

        outputs = [run("ansible-playbook", "web.yml", *mode, OVM_POOL=ANNA) for mode in (["--check", "--diff"], [], [])]
        write("arguments", "")
        graph = run("ansible-inventory", "-i", "shop.ovm.yml", "--graph", "large")

        self.assertEqual([re.search(r"changed=(\d+)", output)[1] for output in outputs], ["2", "2", "0"])
        self.assertEqual(graph.split(), ["@large:", "|--web1"])
        self.assertEqual(re.findall(r"^\w+ \w+", (FOLDER / "arguments").read_text(), re.MULTILINE), ["pool show"])

    def test_the_installed_collection_has_the_help_of_each_plugin(self):
        path = dict(ANSIBLE_COLLECTIONS_PATH=f"{FOLDER}/installed")
        run("ansible-galaxy", "collection", "install", ROOT / "Deploy/ansible/ansible_collections/ovm/pool", **path)

        modules = run("ansible-doc", "ovm.pool.vm", "ovm.pool.vm_power", **path)
        plugin = run("ansible-doc", "-t", "inventory", "ovm.pool.machines", **path)

        for option in ("delete_disks", "force_after", "seen_addresses"):
            self.assertIn(option, modules + plugin)


if __name__ == "__main__":
    unittest.main(verbosity=2)
