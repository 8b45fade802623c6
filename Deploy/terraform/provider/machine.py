"""The virtual machine. No change replaces it, because a new machine would have new disks."""

import re
import uuid

from tf.types import Unknown

from client import Failure, path
from fields import (
    FLAG, LIST, MAP, NUMBER, SET, TEXT, Field, ObjectList, firewall_rule, given, key_lines, one_line, with_short_addresses)
from interfaces import Interfaces, addressing, arranged, bare, check_fit
from lifecycle import PoolObject, Values, body, values
from limits import LIMITS, check_limits, limits_body, present_limits
from run import Thing
from write_only import Secret

# The pool moves an omitted maximum with the size. So the state must tell it from a chosen one.
MAXIMA = [
    Field("max_memory_mib", NUMBER, "maximumMemoryMiB", computed=False),
    Field("max_vcpus", NUMBER, "maximumVirtualCPUs", computed=False),
]
HARDWARE = [*MAXIMA, Field("firmware", TEXT, "firmware"), Field("cpu", TEXT, "cpu"), Field("os", TEXT, "os")]
SETTINGS = [
    Field("name", TEXT, "name", required=True),
    Field("description", TEXT, "description", clean=one_line),
    Field("memory_mib", NUMBER, "memoryMiB"),
    Field("vcpus", NUMBER, "virtualCPUs"),
    Field("autostart", FLAG, "autostart"),
    Field("start_order", NUMBER, "startOrder"),
    Field("protect", TEXT, "protect"),
    Field("preferred_servers", SET, "preferredServers"),
    *HARDWARE,
]
ORIGIN = [Field("template", TEXT, "template", computed=False), Field("repository", TEXT, "repository", computed=False)]
ACCESS = [Field("group", TEXT, "group"), Field("firewall", SET, "firewall", firewall_rule)]
SECRETS = [Secret("user_data", "userData"), Secret("network_config", "networkConfig")]
SECRET_FIELDS = [*SECRETS, *(secret.digest for secret in SECRETS)]
CLOUD_INIT = [
    Field("ssh_keys", SET, "keys", lambda text: " ".join(text.split()), clean=key_lines),
    Field("user", TEXT, "user"),
    Field("hostname", TEXT, "hostName"),
    Field("dns", LIST, "nameServers", with_short_addresses),
    Field("search_domains", LIST, "searchDomains"),
    *SECRETS,
]
OUTPUTS = [Field("address", optional=False), Field("addresses", LIST, optional=False), Field("mac_addresses", LIST, optional=False)]
OPTIONS = [
    Field("allow_restart", FLAG, computed=False),
    Field("force_stop_after_seconds", NUMBER, computed=False),
    Field("wait_for_address", FLAG, computed=False),
    Field("delete_disks", FLAG, computed=False),
]
# The refusals that end when the machine is off.
WHILE_RUNNING = ("machine-state-forbids", "force-needed", "no-server-fits")
# The refusals of a creation that can end when another machine is deleted.
WHILE_FULL = ("too-many-machines", "too-many-tags", "no-server-fits")
# Those that can end when its disks are deleted too.
WHILE_STORAGE_FULL = ("storage-full", "too-many-volumes")


def is_running(machine):
    """A paused or suspended guest counts as running, so that the provider leaves it alone. So does one that the pool will start."""
    return "stop" in machine["operations"] if machine["status"] == "PoweredOff" else machine["status"] != "Error"


def needing_stop(machine, new):
    """The names of the new values that a running machine cannot take."""
    needs = machine["requirements"]
    present = values(HARDWARE, machine | needs)
    names = [name for name, value in present.items() if new.get(name, value) != value]
    if "memory_mib" in new and not needs["memoryMiB"] / 2 <= new["memory_mib"] <= needs["maximumMemoryMiB"]:
        names.append("memory_mib")
    if new.get("vcpus", 0) > needs["maximumVirtualCPUs"]:
        names.append("vcpus")
    if "cloudInit" not in machine:
        names += [field.name for field in CLOUD_INIT if field.name in new]
    return names


class Machine(PoolObject):
    NAME = "vm"
    COLLECTION = "vms"
    FIELDS = [
        Field("id", optional=False),
        Field("number", NUMBER, optional=False),
        *SETTINGS, *LIMITS, *ORIGIN, *ACCESS, *CLOUD_INIT, *(secret.digest for secret in SECRETS), *OUTPUTS,
        Field("disks_mib", ["list", NUMBER]),
        Field("attached_disks", MAP),
        ObjectList(
            "interfaces", Field("network", required=True), Field("addresses", SET, computed=False), Field("gateways", SET, computed=False)),
        Field("tags", MAP),
        Field("running", FLAG, default=True),
        *OPTIONS,
    ]
    ESSENTIAL = {"template", "memory_mib", "disks_mib", "interfaces"}
    AUXILIARY = {"description", "tags", "firewall", "attached_disks", *(field.name for field in CLOUD_INIT + LIMITS)}

    # The order of the interfaces after a change of this call.
    _macs: list[str] | None = None

    def target(self, document, *more):
        return path("vms", document["uuid"], *more)

    # Reading

    def fetch(self, state):
        machine = self.api.find(path("vms", state["id"] or state["name"]))
        # Each user can give a new machine the UUID of a deleted one. That machine must not get its secrets and its disks.
        if machine and state["number"] not in (None, machine["id"]):
            raise Failure(
                f"The machine was deleted, and the newer machine {machine['name']} has its UUID. Run `tofu state rm` for the resource. "
                "If the newer machine is yours, for example after a restore, import it.")
        if machine:
            macs = state["mac_addresses"] if self._macs is None else self._macs
            machine["interfaces"] = arranged(machine["interfaces"], state["interfaces"], macs)
        # After a restore in place, the pool counts all disks as made with the machine. The state knows which ones were only attached.
        return machine and machine | {"attachedDevices": set(state["attached_disks"] or {}), "deletesDisks": state["delete_disks"]}

    def describe(self, document, state):
        guest = document.get("cloudInit", {})
        own, attached = self._disks(document)
        # A guest chooses the addresses that the pool sees. It could send a provisioner to another computer.
        addresses = document.get("addresses" if state["wait_for_address"] else "fixedAddresses", [])
        listed = [bare(each.get("addresses", []) + each.get("seenAddresses", [])) for each in document["interfaces"]]
        addresses.sort(key=lambda address: next((place for place, own in enumerate(listed) if address in own), len(listed)))
        present = values(SETTINGS + ACCESS, document | document["requirements"]) | values(CLOUD_INIT, guest)
        for secret in SECRETS:
            present |= secret.described(state, guest.get(f"{secret.key}Bytes", 0))
        return present | present_limits(document) | {
            "id": document["uuid"],
            "number": document["id"],
            "description": document.get("description", ""),
            "protect": document["protection"]["setting"],
            "disks_mib": [volume["sizeMiB"] for volume in own],
            "attached_disks": attached,
            "interfaces": [each["element"] for each in document["interfaces"]],
            "tags": self._tags(document),
            "running": is_running(document),
            "address": next(iter(addresses), None),
            "addresses": addresses,
            "mac_addresses": [each["mac"] for each in document["interfaces"]],
        }

    def _disks(self, machine):
        """Returns the volumes that were made with the machine, and the names of its other volumes by their devices."""
        volumes = {volume["path"]: volume for volume in self.api.all("volumes", "volumes", vm=machine["uuid"], kind="disk")}
        disks = {disk["device"]: volumes[disk["path"]] for disk in machine["disks"] if disk.get("path") in volumes}
        others = [volume for device, volume in disks.items() if device not in machine["attachedDevices"]]
        own = [volume for volume in others if volume.get("madeWith") == machine["name"]]
        return own, {device: volume["name"] for device, volume in disks.items() if volume not in own}

    def _tags(self, machine):
        """The document of the machine has only the beginning of its tags."""
        return {tag["key"]: tag["value"] for tag in self.api.all(self.target(machine, "tags"), "tags")} if machine["tagCount"] else {}

    # Planning

    def validate(self, diags, type_name, config):
        """These names become a part of a longer text, where a comma or an equals sign would begin another setting."""
        super().validate(diags, type_name, config)
        known = given(config)
        networks = [each["network"] for each in known.get("interfaces", []) if each]
        for name in [*known.get("tags", {}), *known.get("attached_disks", {}), *networks]:
            if not re.fullmatch(r"[A-Za-z0-9._/-]+", name or ""):
                diags.add_error(f'"{name}" is no valid name', "Use only letters, digits and the signs . _ - /")

    def review(self, current, planned):
        new = {name: value for name, value in given(planned).items() if value != current[name]}
        for field in ORIGIN:
            # The pool does not record the origin, so an imported machine has none.
            if field.name in new and current[field.name] is not None:
                raise Failure(
                    f"`{field.name}` applies only to a new machine. Set it to \"{current[field.name]}\" again, or omit it. "
                    "To replace the machine and its disks, run `tofu taint` for it.")
        if "disks_mib" in new:
            self._check_sizes(current["disks_mib"], new["disks_mib"])
        if names := self._needing_restart(self.existing(current), new, planned):
            self.api.warn(f"The machine will be shut down and started again, to change {names}.")
        causes = ["interfaces", "wait_for_address", *(["running"] if planned["wait_for_address"] else [])]
        if any(planned[name] != current[name] for name in causes):
            planned |= {field.name: Unknown for field in OUTPUTS}

    def needs(self, planned: Values, config: Values) -> set[Thing]:
        networks = {Thing("network", each["network"]) for each in planned.get("interfaces", [])}
        disks = {Thing("disk", name) for name in planned.get("attached_disks", {}).values()}
        return networks | disks | ({Thing("group", planned["group"])} if "group" in planned else set())

    def claims(self, planned: Values) -> set[Thing]:
        texts = [f"{address} in network {each['network']}" for each in planned.get("interfaces", []) for address in bare(each["addresses"])]
        for text in texts:
            if texts.count(text) > 1:
                raise Failure(f"Two interfaces have the address {text}. Correct one of them.")
        return {Thing("address", text) for text in texts}

    def _pending_ranges(self, wanted: Values) -> dict[str, list[str]]:
        """The ranges of those networks of the interfaces that this run creates or changes."""
        networks = {each["network"]: self.run.pending(Thing("network", each["network"])) for each in wanted.get("interfaces", [])}
        return {name: network.get("ranges", []) for name, network in networks.items() if network is not None}

    def _is_pending(self, kind: str, name: str | None) -> bool:
        return name is not None and self.run.pending(Thing(kind, name)) is not None

    def rehearse_creation(self, wanted: Values, is_exact: bool, former: Values | None) -> None:
        pending = self._pending_ranges(wanted)
        for element in wanted.get("interfaces", []):
            if element["network"] in pending:
                check_fit(element, pending[element["network"]])
        # The dry run leaves out the objects that the pool does not have yet. They can also change its choice of a network.
        present = dict(wanted)
        if self._is_pending("group", wanted.get("group")):
            del present["group"]
        if "interfaces" in wanted or present != wanted or self.run.has_pending("network"):
            present["interfaces"] = [each for each in wanted.get("interfaces", []) if each["network"] not in pending]
        present = self._beside(former, present) if former else present
        with self.dry(is_exact, lambda problem: former is not None and self._ends_with(former, present, problem)):
            try:
                self.api.write("POST", "vms", self.creation(present))
            except Failure as failure:
                raise Failure(str(failure).replace(present["name"], wanted["name"])) from None
            if former and not is_exact:
                # Such a dry run excuses a missing object, but the former machine would be gone before the creation fails.
                if "template" in wanted:
                    self.api.get(path("templates", wanted["template"]))
                for each in present.get("interfaces", []):
                    self.api.get(path("networks", each["network"]))
            for name in wanted.get("attached_disks", {}).values():
                if not self._is_pending("disk", name):
                    self.api.get(path("volumes", name))

    @staticmethod
    def _beside(former: Values, wanted: Values) -> Values:
        """Returns a machine that can exist beside the one that it replaces."""
        twin = wanted | ({"name": f"plan-{uuid.uuid4().hex[:12]}"} if wanted["name"] == former["name"] else {})
        held = {(each["bridge"], address) for each in former["interfaces"] for address in bare(each.get("addresses"))}
        if "interfaces" in wanted:
            twin["interfaces"] = [
                each | {"addresses": None, "gateways": None}
                if any((each["network"], address) in held for address in bare(each["addresses"])) else each
                for each in wanted["interfaces"]]
        return twin

    def _ends_with(self, former: Values, twin: Values, problem: Values) -> bool:
        """Whether the deletion of the former machine can end a refusal of its twin."""
        refusal = problem.get("refusal")
        deleted = self._disks(former)[0] if former["deletesDisks"] else []
        if problem["code"] == "disk-quota-exceeded":
            group = self.api.get(path("groups", problem["arguments"]["group"]))
            freed = sum(volume["sizeMiB"] for volume in deleted if volume.get("group") == group["name"])
            return problem["arguments"]["mebibytes"] - freed <= group["diskLimitMiB"]
        if refusal == "network-conflict":
            # The former machine can have the last address of a range.
            return not any(each["addresses"] for each in twin.get("interfaces", []))
        return refusal in WHILE_FULL or (refusal in WHILE_STORAGE_FULL and bool(deleted))

    def rehearse_change(self, document: Values, new: Values, planned: Values) -> None:
        stops = is_running(document) and (planned["running"] is False or bool(needing_stop(document, new)))
        rest = {name: value for name, value in new.items() if name not in ("group", "interfaces")}
        if any(self._is_pending("disk", name) for name in new.get("attached_disks", {}).values()):
            del rest["attached_disks"]
        is_exact = not self._is_pending("group", given(planned).get("group"))
        if "group" in new:
            with self.dry(is_exact):
                self._assign(document, new["group"])
        # The group decides which networks and disks the machine may use.
        keeps_group = planned["group"] == document.get("group")
        with self.dry(is_exact and keeps_group, lambda problem: stops and problem.get("refusal") in WHILE_RUNNING):
            Interfaces(self.api, document).rehearse(new.get("interfaces", []), self._pending_ranges(new))
            self._change_settings(document, rest, planned, is_off=stops or not is_running(document))

    @staticmethod
    def _check_sizes(present, wanted):
        if len(present) != len(wanted) or any(new < old for old, new in zip(present, wanted)):
            raise Failure(
                f"The machine's own disks have the sizes {present}, and can only grow. Correct `disks_mib`. "
                "For a further disk, use `ovm_disk` and `attached_disks`.")

    @staticmethod
    def _needing_restart(machine, new, planned):
        if not is_running(machine) or planned["running"] is False:
            return ""
        names = ", ".join(f"`{name}`" for name in needing_stop(machine, new))
        if names and not planned["allow_restart"]:
            raise Failure(f"The machine must be off for this change of {names}. Set `allow_restart = true`, or `running = false`.")
        return names

    # Changing

    def creation(self, wanted: Values) -> Values:
        check_limits(wanted)
        request = body(SETTINGS + ORIGIN + ACCESS, wanted)
        request["tags"] = [f"{key}={value}" for key, value in wanted.get("tags", {}).items()]
        if "disks_mib" in wanted:
            request["disks"] = [{"sizeMiB": size} for size in wanted["disks_mib"]]
            copies = self.api.get(path("templates", wanted["template"]))["disks"] if "template" in wanted else []
            if len(copies) > len(request["disks"]):
                raise Failure(f"`disks_mib` needs a size for each of the template's {len(copies)} disks. Add the sizes, or omit it.")
        if "interfaces" in wanted:
            request["networks"] = [each["network"] for each in wanted["interfaces"]]
            request["interfaces"] = [addressing(each) for each in wanted["interfaces"]]
        if guest := body(CLOUD_INIT, wanted):
            request["cloudInit"] = guest
        return request

    def make(self, wanted):
        self._made = self.api.write("POST", "vms", self.creation(wanted))
        for note in self._made.get("notes", []):
            self.api.warn(note)
        return {"id": self._made["machine"]["uuid"], "number": self._made["machine"]["id"]}

    def complete(self, state):
        if "task" in self._made:
            self.api.finish(self._made["task"])
        self.converge(state | {"attached_disks": None}, given(state), state)

    def change(self, document, new, planned):
        restarts = self._needing_restart(document, new, planned)
        stops = restarts or new.get("running") is False
        if stops:
            try:
                self._stop(document, planned)
            except Failure as failure:
                raise Failure(f"{failure} If the guest still shuts down, the machine stays off.") from None
        try:
            self._change_settings(document, new, planned, is_off=stops or not is_running(document))
        except Failure as failure:
            # A refused change must not leave the guest off.
            if restarts:
                try:
                    self._start(document)
                except Failure as second:
                    raise Failure(f"{failure}\n{second}") from None
            raise
        if restarts or new.get("running"):
            self._start(document)
        if planned["wait_for_address"] and planned["running"]:
            self.api.until(
                lambda: self.api.get(self.target(document)).get("addresses"),
                f"The guest has no address. Look at its console: `ovm vm console {planned['name']}`.")

    def _start(self, machine):
        self.api.write("POST", self.target(machine, "start"))

    def _stop(self, machine, state):
        if machine["status"] == "Suspended":
            raise Failure(f"The machine is suspended, so its guest cannot shut down. Run `ovm vm resume {machine['name']}`.")
        self.api.write("POST", self.target(machine, "stop"), given({"timeoutSeconds": state["force_stop_after_seconds"]}))

    def _assign(self, machine: Values, group: str) -> None:
        self.api.write("POST", self.target(machine, "assign"), {"group": group})

    def _change_settings(self, machine, new, planned, is_off):
        # The group decides which networks and disks the machine may use. The firewall must be ready before a new interface.
        if "group" in new:
            self._assign(machine, new["group"])
        if "firewall" in new:
            self.api.write("PATCH", self.target(machine, "firewall"), {"clear": True, "add": new["firewall"]})
        if "interfaces" in new:
            self._macs = Interfaces(self.api, machine).change(new["interfaces"])
        if "disks_mib" in new or "attached_disks" in new:
            self._change_disks(machine, new)
        if request := body(SETTINGS, new) | limits_body(new):
            self.api.write("PATCH", self.target(machine), request | (body(MAXIMA, given(planned)) if is_off else {}))
        if request := body(CLOUD_INIT, new):
            self.api.write("PATCH", self.target(machine, "cloud-init"), request)
            if not is_off:
                self.api.warn("The guest reads the new cloud-init settings at its next boot.")
        if "tags" in new:
            present = self._tags(machine)
            for key, value in sorted(new["tags"].items() - present.items()):
                self.api.write("PUT", self.target(machine, "tags", key), value)
            for key in sorted(present.keys() - new["tags"].keys()):
                self.api.write("DELETE", self.target(machine, "tags", key))

    def _change_disks(self, machine, new):
        own, attached = self._disks(machine)
        if "disks_mib" in new:
            self._check_sizes([volume["sizeMiB"] for volume in own], new["disks_mib"])
            for volume, size in zip(own, new["disks_mib"]):
                if size != volume["sizeMiB"]:
                    self.api.write("PATCH", path("volumes", volume["name"]), {"sizeMiB": size})
        wanted = new.get("attached_disks", attached)
        for device, name in attached.items():
            # A restore in place puts a new disk there. An exchange would undo the restore.
            if wanted.get(device, name) != name:
                raise Failure(
                    f"The machine has the disk {name} as {device}, and not {wanted[device]}. To keep it, correct `attached_disks`. "
                    f"To exchange it, first run `ovm vm disk detach {machine['name']} {device}`.")
        # A wrong name must fail before a disk is detached.
        added = {device: self.api.get(path("volumes", name))["path"] for device, name in sorted(wanted.items() - attached.items())}
        for device, _ in sorted(attached.items() - wanted.items()):
            self.api.write("DELETE", self.target(machine, "disks", device))
        for device, place in added.items():
            self.api.write("POST", self.target(machine, "disks"), {"disk": f"{place},raw,{device},w"})

    def check_removal(self, document: Values, state: Values) -> None:
        name = document["name"]
        # The pool would refuse only after the guest was shut down.
        if document["isLocked"]:
            raise Failure(f"The machine is locked. Run `ovm vm unlock {name}`.")
        if not state["delete_disks"] and any(self.api.all("snapshots", "snapshots", vm=document["uuid"])):
            raise Failure(f"The machine has snapshots. If you no longer need them, run `ovm snapshot delete {name} SNAPSHOT` for each.")

    def remove(self, document, state):
        own, attached = self._disks(document)
        if "delete" not in document["operations"] and document["status"] != "PoweredOff":
            self._stop(document, state)
        for device in attached if state["delete_disks"] else []:
            self.api.write("DELETE", self.target(document, "disks", device))
        self.api.write("DELETE", self.target(document) + ("?disks=true" if state["delete_disks"] else ""))
        if own and not state["delete_disks"]:
            names = " ".join(volume["name"] for volume in own)
            self.api.warn(f"The machine's disks stay in the pool. If you no longer need their data, run `ovm disk delete {names}`.")
