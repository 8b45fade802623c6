"""All resources but the virtual machine."""

from client import ANSWER_SECONDS, INTERRUPTED, Failure, path
from fields import FLAG, LIST, NUMBER, SET, TEXT, Field, address_span, firewall_rule, given, is_known, with_short_addresses
from lifecycle import PoolObject, Values, body, difference, values
from run import Thing

FIXED_NAME = Field("name", TEXT, "name", required=True, requires_replace=True)


def named(kind: str, names: list[str] | None) -> set[Thing]:
    return {Thing(kind, name) for name in names or []}


class StepwiseObject(PoolObject):
    """The pool makes each change of such an object with a command of its own, and a dry run checks one command."""

    def rehearse_change(self, document: Values, new: Values, planned: Values) -> None:
        for name, value in new.items():
            super().rehearse_change(document, {name: value}, planned)


class Group(StepwiseObject):
    NAME = "group"
    COLLECTION = "groups"
    FIELDS = [
        Field("name", TEXT, "name", required=True),
        Field("memory_limit_mib", NUMBER, "memoryLimitMiB"),
        Field("vcpu_limit", NUMBER, "virtualCPULimit"),
        Field("disk_limit_mib", NUMBER, "diskLimitMiB"),
    ]

    def describe(self, document, state):
        return {name: value or 0 for name, value in values(self.FIELDS, document).items()}

    def users(self, document: Values) -> list[str]:
        machines = self.api.all("vms", "machines") if document["machineCount"] else []
        return [machine["name"] for machine in machines if machine.get("group") == document["name"]]

    def remove(self, document: Values, state: Values) -> None:
        # An attached disk follows its machine into a group. Terraform does not know that, and deletes disk and group side by side.
        for _ in range(ANSWER_SECONDS):
            if all(volume.get("group") != document["name"] for volume in self.api.all("volumes", "volumes")) or INTERRUPTED.wait(1):
                break
        super().remove(document, state)


class Disk(StepwiseObject):
    NAME = "disk"
    COLLECTION = "volumes"
    FIELDS = [
        Field("id", optional=False),
        Field("owner", optional=False),
        Field("name", TEXT, "name", required=True),
        Field("size_mib", NUMBER, "sizeMiB", required=True),
        Field("repository", TEXT, "repository"),
        Field("group", TEXT, "group"),
        Field("delete_data", FLAG, computed=False),
    ]

    def _identifier(self, volume):
        return f"{self.api.pool}/{volume['id']}"

    def fetch(self, state):
        """The number identifies a disk. After a rename, its former name can belong to other data."""
        if state["id"] and not state["id"].startswith(f"{self.api.pool}/"):
            raise Failure("The state has a disk of another pool. Check the pool file, or run `tofu state rm` and import the disk.")
        volume = super().fetch(state)
        if volume and volume["kind"] != "disk":
            volume = None
        if volume and state["id"] in (None, self._identifier(volume)):
            return volume
        for other in self.api.all("volumes", "volumes", kind="disk"):
            if self._identifier(other) == state["id"] and other["status"] != "deleting":
                return other
        # A move and a rollback give the name to a new volume. The disk of another account is no such successor.
        return volume if volume and volume.get("owner") == state["owner"] else None

    def describe(self, document, state):
        return values(self.FIELDS, document) | {"id": self._identifier(document), "owner": document.get("owner")}

    def review(self, current, planned):
        if is_known(planned["size_mib"]) and planned["size_mib"] < current["size_mib"]:
            raise Failure(f"A disk never shrinks. Set `size_mib` to at least {current['size_mib']}.")
        if is_known(planned["repository"]) and planned["repository"] != current["repository"]:
            raise Failure(f"The disk is in {current['repository']}. Move it with `ovm disk move`, or correct `repository`.")

    def needs(self, planned: Values, config: Values) -> set[Thing]:
        return {Thing("group", config["group"])} if "group" in config else set()

    def announce_omitted(self, current: Values, config: Values) -> None:
        if config["group"] is None and current["group"] and (document := self.fetch(current)):
            self.run.note_follower(self.thing(current["name"]), Thing("group", current["group"]), set(self._users(document)))

    def is_deleted(self, state: Values) -> bool:
        return state["delete_data"] is True

    def users(self, document: Values) -> list[str]:
        return document["machines"]

    def make(self, wanted):
        self._made = self.api.write("POST", "volumes", self.creation(wanted))
        return {"id": self._identifier(self._made)}

    def complete(self, state):
        if "task" in self._made:
            self.api.finish(self._made["task"])

    def remove(self, document, state):
        if state["delete_data"]:
            super().remove(document, state)
        else:
            self.api.warn(f"The disk stays in the pool. If you no longer need its data, run `ovm disk delete {document['name']}`.")


class Network(PoolObject):
    NAME = "network"
    COLLECTION = "networks"
    FIXED = [
        FIXED_NAME,
        Field("kind", TEXT, "kind", required=True, requires_replace=True),
        Field("vlan", NUMBER, "vlan", requires_replace=True),
        Field("bridge", TEXT, "bridge", requires_replace=True),
    ]
    SETTINGS = [
        Field("ranges", SET, "ranges", address_span),
        Field("gateways", SET, "gateways", with_short_addresses),
        Field("excluded", SET, "excluded", address_span),
        Field("dns", LIST, "nameServers", with_short_addresses),
        Field("search_domains", LIST, "searchDomains"),
        Field("dhcp", FLAG, "dhcp"),
        Field("mtu", NUMBER, "mtu"),
        Field("everyone", FLAG, "everyone"),
        Field("groups", SET),
        Field("firewall", SET, spelling=firewall_rule),
    ]
    FIELDS = FIXED + SETTINGS
    ESSENTIAL = {"vlan", "bridge"}

    def fetch(self, state):
        network = super().fetch(state)
        return network if network and network["isDefined"] else None

    def describe(self, document, state):
        ranges = document["ranges"]
        return values(self.FIELDS, document) | {
            "bridge": document["bridge"] if document["kind"] == "bridge" else document.get("uplink"),
            "ranges": [each["range"] for each in ranges],
            "gateways": [each["gateway"] for each in ranges if "gateway" in each],
            "excluded": [text for each in ranges for text in each.get("excluded", [])],
            "groups": document["groups"],
            "firewall": document["firewall"],
        }

    def _settings(self, new, groups):
        request = body(self.SETTINGS, new)
        if "groups" in new:
            request |= difference("Groups", groups, new["groups"])
        if "firewall" in new:
            request["firewall"] = {"clear": True, "add": new["firewall"]}
        return request

    def needs(self, planned: Values, config: Values) -> set[Thing]:
        return named("group", config.get("groups"))

    def users(self, document: Values) -> list[str]:
        names = [each["vm"] for each in document["interfaces"]]
        if document["kind"] != "bridge":
            return names
        # An interface that names the bridge itself needs no network.
        bridges = {name: {each["bridge"] for each in self.api.get(path("vms", name))["interfaces"]} for name in names}
        return [name for name in names if document["name"] in bridges[name] - {document["bridge"]}]

    def creation(self, wanted: Values) -> Values:
        return body(self.FIXED, wanted) | {"settings": self._settings(wanted, [])}

    def make(self, wanted):
        # The answer waits for the servers, for up to a minute.
        self._made = self.api.write("POST", "networks", self.creation(wanted), seconds=ANSWER_SECONDS + 60)
        return {}

    def complete(self, state: Values) -> None:
        servers = self._made["servers"]
        faults = [f"Server {each['server']} cannot make the network. {each['cause']}" for each in servers if each["status"] == "failed"]
        if faults and all(each["status"] in ("failed", "unknown") for each in servers):
            raise Failure("\n".join(faults))
        for fault in faults:
            self.api.warn(fault)

    def change(self, document, new, planned):
        if new:
            self.api.write("PATCH", self.target(document), self._settings(new, document["groups"]))


class MachineSet(PoolObject):
    """An object whose `machines` has names or UUIDs. The pool answers with names."""

    def needs(self, planned: Values, config: Values) -> set[Thing]:
        return named("vm", config.get("machines")) | named("group", config.get("groups"))

    def rehearse_change(self, document: Values, new: Values, planned: Values) -> None:
        """A deleted machine leaves by itself, even if no request could take it out."""
        try:
            super().rehearse_change(document, new, planned)
        except Failure:
            leaving = sorted(named("vm", document["machines"]) - named("vm", self.names(new.get("machines", document["machines"]))))
            if not leaving or self.run.remaining(leaving):
                raise
            rest = {name: value for name, value in new.items() if name != "machines"}
            super().rehearse_change(document, rest, planned)
            if {*self.names(new["machines"])} - {*document["machines"]}:
                raise

    def names(self, texts):
        return [(self.api.find(path("vms", text)) or {}).get("name", text) if len(text) == 36 else text for text in texts]

    def describe(self, document, state):
        known = state["machines"] or []
        spelled = dict(zip(self.names(known), known))
        return values(self.FIELDS, document) | {"machines": [spelled.get(name, name) for name in document["machines"]]}

    def request(self, document, new, sets):
        """The body of a change. The API changes `sets` only by their differences."""
        request = body(self.FIELDS, new)
        for key in sets & request.keys():
            wanted = request.pop(key)
            request |= difference(key.title(), document[key], self.names(wanted) if key == "machines" else wanted)
        return request


class Rule(MachineSet):
    NAME = "rule"
    COLLECTION = "rules"
    FIELDS = [
        FIXED_NAME,
        Field("kind", TEXT, "kind", required=True, requires_replace=True),
        Field("strength", TEXT, "strength"),
        Field("scope", TEXT, "scope"),
        Field("machines", SET, "machines"),
        Field("tags", SET, "tags"),
    ]
    ESSENTIAL = {"machines", "tags"}

    def converge(self, state, wanted, planned):
        # The pool deletes a rule with its last machine, also if this run has replaced the machines.
        if self.fetch(state):
            super().converge(state, wanted, planned)
        else:
            self.make(given(planned))

    def change(self, document, new, planned):
        if new:
            # The pool narrows the scope of a rule that gets its first tag, unless the request names the scope.
            kept = {"scope": "pool"} if "tags" in new and planned["scope"] == "pool" else {}
            self.api.write("PATCH", self.target(document), self.request(document, new | kept, {"machines", "tags"}))


class BackupPlan(MachineSet):
    NAME = "backup_plan"
    COLLECTION = "backup-plans"
    FIELDS = [
        FIXED_NAME,
        Field("all", FLAG, "all"),
        Field("machines", SET, "machines"),
        Field("tags", SET, "tags"),
        Field("groups", SET, "groups"),
        Field("targets", SET, "targets"),
        Field("at", TEXT, "at", lambda text: text.zfill(5)),
        Field("every_hours", NUMBER, "everyHours"),
        Field("days", SET, "days"),
        Field("time_zone", TEXT, "timeZone"),
        Field("keep", ["map", NUMBER], "keep", lambda numbers: {period: count for period, count in numbers.items() if count}),
        Field("enabled", FLAG, "isEnabled"),
        Field("freeze", FLAG, "freeze"),
        Field("notify", FLAG, "notify"),
        Field("test", FLAG, "test"),
    ]

    def describe(self, document, state):
        return super().describe(document, state) | {"keep": {period: count for period, count in document["keep"].items() if count}}

    def review(self, current, planned):
        if is_known(planned["keep"]) and any(planned["keep"].get(period, 0) < count for period, count in current["keep"].items()):
            self.api.warn("`keep` has a lower number than before. The next run of the plan can delete backups.")

    def creation(self, wanted: Values) -> Values:
        # The API would take empty lists for all machines.
        return super().creation({"all": False, "tags": []} | wanted)

    def change(self, document, new, planned):
        if new:
            self.api.write("PATCH", self.target(document), self.request(document, new, {"machines", "groups"}))
