"""All resources but the virtual machine."""

from client import Failure, path
from fields import FLAG, LIST, NUMBER, SET, TEXT, Field, address_span, firewall_rule, given, is_known, with_short_addresses
from lifecycle import PoolObject, body, difference, values

FIXED_NAME = Field("name", TEXT, "name", required=True, requires_replace=True)


class Group(PoolObject):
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


class Disk(PoolObject):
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

    def make(self, wanted):
        self._made = self.api.write("POST", "volumes", body(self.FIELDS, wanted))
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

    def make(self, wanted):
        self.api.write("POST", "networks", body(self.FIXED, wanted) | {"settings": self._settings(wanted, [])})
        return {}

    def complete(self, state: dict[str, object]) -> None:
        """Terraform creates the machines next, and they start only on servers that have made the network."""
        def is_made() -> bool:
            return all(server["status"] != "pending" for server in self.existing(state)["servers"])

        self.api.until(is_made, f"A server has not made the network yet. See `ovm network show {state['name']}`.", pause=0.2)

    def change(self, document, new, planned):
        if new:
            self.api.write("PATCH", self.target(document), self._settings(new, document["groups"]))


class MachineSet(PoolObject):
    """An object whose `machines` has names or UUIDs. The pool answers with names."""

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

    def make(self, wanted):
        # The API would take empty lists for all machines.
        return super().make({"all": False, "tags": []} | wanted)

    def change(self, document, new, planned):
        if new:
            self.api.write("PATCH", self.target(document), self.request(document, new, {"machines", "groups"}))
