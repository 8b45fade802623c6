"""Random edits of a configuration, as its owner would make them. Some are mistakes."""

import copy
import itertools
import random

KEYS = [
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMYcuxBIHDIKi2eEeq5V1NLG0EwH6qb74QuKR8kWTQB8 anna",
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMYcuxBIHDIKi2eEeq5V1NLG0EwH6qb74QuKR8kWTQB9 ben",
]
# The last value of each one is a mistake.
VALUES = dict(
    description=["", "one", "A heredoc\n  with two lines\n", "x" * 2000],
    ssh_keys=[[], KEYS[:1], ["\r\n".join(KEYS) + "\r\n"], [KEYS[0][:40]]],
    user_data=["", "#cloud-config\n", "\ufeff#!/bin/sh\r\necho 1\r\n", "echo"],
    firewall=[[], ["tcp:22"], ["tcp:443", "udp:53:10.0.0.0/8"], ["tcp:http"]],
    tags=[{}, dict(role="web"), dict(role="db", wave="1"), dict(role="x" * 100_000)],
    hostname=["one", "two.example.org", "no name"],
    memory_mib=[64, 96, 256, 0],
    vcpus=[1, 2, 6, 0],
    cpu=["host", "pool", "wrong"],
    disks_mib=[[8], [16], [24], [8, 8]],
    preferred_servers=[[], ["alpha", "bravo"], ["nowhere"]],
)


def reference(kind, key):
    return f"${{ovm_{kind}.{key}.name}}"


class Editor:
    """`resources` is the configuration, by kind and by key. Each name in the pool begins with `prefix`."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.prefix = f"r{seed}-"
        self.numbers = itertools.count(1)
        self.resources = dict(network={}, vm={}, disk={}, group={}, rule={})
        for edit in [self.add_network, self.add_network, self.add_machine, self.add_machine]:
            edit()

    def edit(self):
        """Makes one or two edits. Returns their names, and the former configuration."""
        former = copy.deepcopy(self.resources)
        edits = [
            self.add_network, self.retire_network, self.retire_network, self.rename_network, self.change_network, self.forget_network,
            self.add_machine, self.remove_machine, self.rename_machine, self.switch, self.add_interface, self.add_interface,
            self.remove_interface, self.remove_interface, self.shuffle_interfaces, self.replace_interface, self.mistype_address,
            self.set_value, self.set_value, self.set_value, self.set_value, self.add_disk, self.remove_disk, self.regroup, self.set_rule,
        ]
        chosen = self.random.choices(edits, k=self.random.choice([1, 2]))
        for edit in chosen:
            edit()
        return [edit.__name__ for edit in chosen], former

    def name_of(self, text):
        """The name for which a reference stands."""
        if not text.startswith("$"):
            return text
        kind, key, _ = text.removeprefix("${ovm_").split(".")
        return self.resources[kind][key]["name"]

    def _new(self, kind, /, **values):
        key = f"{kind[0]}{next(self.numbers)}"
        self.resources[kind][key] = dict(name=self.prefix + key, **values)
        return key

    def _key(self, kind):
        return self.random.choice(sorted(self.resources[kind]))

    def _machine(self):
        return self.resources["vm"][self._key("vm")]

    def _interface(self, key=None):
        """The fixed addresses are above those that a range gives out first."""
        key = key or self._key("network")
        interface = dict(network=reference("network", key))
        if self.random.random() < 0.6:
            interface["addresses"] = [self.resources["network"][key]["ranges"][0].replace("0/24", str(self.random.randrange(200, 230)))]
        return interface

    def _range(self):
        return [f"10.{100 + next(self.numbers) % 150}.0.0/24"]

    def _members(self, key):
        return [each for machine in self.resources["vm"].values() for each in machine["interfaces"] if f".{key}." in each["network"]]

    def add_network(self):
        kind = self.random.choice([dict(kind="private"), dict(kind="vlan", vlan=self.random.randrange(200, 4000))])
        return self._new("network", ranges=self._range(), everyone=True, **kind)

    def retire_network(self):
        old = self._key("network")
        del self.resources["network"][old]
        new = self._key("network") if len(self.resources["network"]) > 1 else self.add_network()
        for interface in self._members(old):
            interface.clear()
            interface.update(self._interface(new))

    def forget_network(self):
        """Removes a network whose interfaces stay."""
        self.add_network()
        old = self._key("network")
        for interface in self._members(old):
            interface["network"] = self.resources["network"][old]["name"]
        del self.resources["network"][old]

    def rename_network(self):
        self.resources["network"][self._key("network")]["name"] = f"{self.prefix}n{next(self.numbers)}"

    def change_network(self):
        key = self._key("network")
        network = self.resources["network"][key]
        changes = [dict(ranges=self._range()), dict(mtu=1300), dict(kind="vlan", vlan=self.random.randrange(200, 4000))]
        network.update(self.random.choice(changes))
        for interface in self._members(key) if self.random.random() < 0.5 else []:
            interface.update(self._interface(key))

    def add_machine(self):
        interfaces = [self._interface() for _ in range(self.random.randrange(1, 4))]
        self._new("vm", memory_mib=64, disks_mib=[8], interfaces=interfaces, attached_disks={}, delete_disks=True, allow_restart=True)

    def remove_machine(self):
        if len(self.resources["vm"]) == 1:
            self.add_machine()
        del self.resources["vm"][self._key("vm")]
        if self.resources["rule"]:
            self.set_rule()

    def rename_machine(self):
        self._machine()["name"] = self.random.choice([f"{self.prefix}v{next(self.numbers)}"] * 2 + [self._machine()["name"], "web01"])

    def switch(self):
        machine = self._machine()
        name = self.random.choice(["running", "allow_restart"])
        machine[name] = not machine.get(name, True)

    def set_value(self):
        name = self.random.choice(sorted(VALUES))
        self._machine()[name] = self.random.choice(VALUES[name])

    def add_interface(self):
        interfaces = self._machine()["interfaces"]
        interfaces.insert(self.random.randint(0, len(interfaces)), self._interface())

    def remove_interface(self):
        if interfaces := self._machine()["interfaces"]:
            interfaces.remove(self.random.choice(interfaces))

    def shuffle_interfaces(self):
        self.random.shuffle(self._machine()["interfaces"])

    def replace_interface(self):
        if interfaces := self._machine()["interfaces"]:
            interfaces[self.random.randrange(len(interfaces))] = self._interface()

    def mistype_address(self):
        taken = [each for machine in self.resources["vm"].values() for each in machine["interfaces"] if "addresses" in each]
        wrong = [self._interface() | dict(addresses=[address]) for address in ("10.99.0.5", "10.0.0.256")]
        self._machine()["interfaces"].append(copy.deepcopy(self.random.choice([*taken[:2], *wrong, dict(network="nowhere")])))

    def add_disk(self):
        key = self._new("disk", size_mib=8, delete_data=True)
        attached = self._machine()["attached_disks"]
        attached[next(f"xvd{letter}" for letter in "fghijklmnop" if f"xvd{letter}" not in attached)] = reference("disk", key)

    def remove_disk(self):
        if not self.resources["disk"]:
            return self.add_disk()
        key = self._key("disk")
        del self.resources["disk"][key]
        for machine in self.resources["vm"].values():
            machine["attached_disks"] = {device: name for device, name in machine["attached_disks"].items() if f".{key}." not in name}

    def regroup(self):
        """A new group replaces the former one."""
        self.resources["group"].clear()
        key = self._new("group")
        for machine in [self._machine(), *(each for each in self.resources["vm"].values() if "group" in each)]:
            machine["group"] = reference("group", key)

    def set_rule(self):
        keys = self.random.sample(sorted(self.resources["vm"]), k=min(2, len(self.resources["vm"])))
        machines = [f"${{ovm_vm.{key}.id}}" for key in keys]
        self.resources["rule"]["it"] = dict(name=f"{self.prefix}rule", kind="affinity", strength="soft", machines=machines)
