DOCUMENTATION = """
module: vm
short_description: Create, change or delete a virtual machine
description:
  - An omitted option keeps the present value. A new machine then gets the default of C(ovm vm create).
  - A new machine is off. Start it with M(ovm.pool.vm_power). This module never reboots a machine.
  - The module fails before its first change if a value needs a smaller disk, another network or another vm.cfg.
  - The module supports check mode and diff mode. Check mode does not find the refusals of the pool, such as a full quota.
author: ovm maintainers
extends_documentation_fragment: ovm.pool.client
options:
  name: {type: str, required: true, description: The name of the machine.}
  state: {type: str, choices: [present, absent], default: present, description: Whether the machine exists.}
  template:
    type: str
    description: The template for a new machine. The pool does not record the origin of a machine, so a later change has no effect.
  configuration:
    type: str
    description:
      - The text of a vm.cfg. It excludes I(template), I(memory), I(vcpus), I(disks), I(repository), I(networks), I(cpu) and I(devices).
      - The module fails if an existing machine has other settings. Change them with C(ovm vm edit).
      - An option for a limit, such as I(cpu_cap), replaces that limit of the text. A limit that neither has keeps its value.
  memory: {type: str, description: "The memory, such as C(512M) or C(4G). A running machine can grow only up to its C(maxmem)."}
  vcpus: {type: int, description: The number of virtual CPUs. A running machine can grow only up to its C(maxvcpus).}
  disks:
    type: list
    elements: str
    description:
      - The first disks of the machine. Each is a size such as C(40G), or the name of an existing disk. The sizes come first.
      - A larger size enlarges the disk. The module does not attach a disk to an existing machine, and never detaches one.
  repository: {type: str, description: The repository of the disks that are made with the machine.}
  networks:
    type: list
    elements: str
    description: The network of each interface. The module attaches interfaces at the end of the list, and never detaches one.
  addresses:
    type: list
    elements: str
    description: The fixed addresses of the first interface, one for each IP version, such as C(10.0.20.60) or C(10.0.0.7/24).
  gateways: {type: list, elements: str, description: "The routers for I(addresses), or C(none)."}
  own_address: {type: bool, description: Whether the guest sets the address of its first interface itself.}
  unplugged: {type: bool, description: Whether the first interface lets no frame pass.}
  vlans: {type: list, elements: str, description: All VLAN networks that the first interface carries with their tags.}
  firewall:
    type: list
    elements: str
    description: All rules of the machine, such as C(tcp:22:10.0.0.0/8). An empty list removes the rules.
  cloud_init: {type: bool, description: Whether the machine has cloud-init settings. The machine must be off for a change.}
  ssh_keys: {type: list, elements: str, description: All public SSH keys for cloud-init. These are texts and not file names.}
  user: {type: str, description: The account in the guest that gets the keys and sudo.}
  hostname: {type: str, description: The short or full host name of the guest.}
  dns: {type: list, elements: str, description: Name servers that replace those of the networks.}
  search_domains: {type: list, elements: str, description: Search domains that replace those of the networks.}
  network_config:
    type: str
    description:
      - A network-config that replaces the one of the pool. An empty text removes it.
      - It is a secret like the user data. Its digest is in the tag C(ansible/network-config).
  user_data:
    type: str
    description:
      - The user data for cloud-init. An empty text removes it. The guest runs changed user data at its next boot.
      - The pool never shows user data. So the module stores a salted scrypt digest in the tag C(ansible/user-data), and compares that.
      - The module does not notice if somebody else stores other user data of the same size.
  tags: {type: dict, description: Tags to set. The value C(null) removes a tag. Other tags stay.}
  group: {type: str, description: The group that shares the machine.}
  autostart: {type: bool, description: Whether the pool starts the machine again after its server was off.}
  protect: {type: str, choices: [auto, "on", "off"], description: Whether another server starts the machine after a failure.}
  preferred_servers: {type: list, elements: str, description: The only servers that may run the machine. An empty list allows all.}
  cpu:
    type: str
    choices: [baseline, host]
    description: The guest gets the CPU features that all servers have, or all those of its own. The machine must be off for a change.
  devices:
    type: list
    elements: str
    description: The names of all its PCI and USB devices. An empty list removes them. The machine must be off for a change.
  cpu_cap: {type: int, description: "The limit for the time of all its CPUs together, in percent of one CPU. 0 removes it."}
  cpu_weight: {type: int, description: Its share of busy CPUs. 0 gives it the usual 256. Only an administrator can set more.}
  disk_iops: {type: int, description: "The limit for the reads of each disk per second, and also for the writes. 0 removes it."}
  disk_rate: {type: int, description: "The limit for each disk, in MiB per second for each direction. 0 removes it."}
  nic_rate: {type: int, description: "The limit for each interface, in megabits per second for each direction. 0 removes it."}
  delete_disks: {type: bool, default: false, description: "With C(absent), also delete the disks that were made with the machine."}
  force: {type: bool, default: false, description: "With C(absent), cut the power of a machine that is not off."}
"""

EXAMPLES = """
- name: Create web1
  ovm.pool.vm:
    name: web1
    template: debian12
    memory: 2G
    disks: [20G]
    networks: [shop]
    firewall: ["tcp:22", "tcp:443"]
    tags: {role: web}

- name: Delete web1 with its disks
  ovm.pool.vm:
    name: web1
    state: absent
    force: true
    delete_disks: true
"""

RETURN = """
machine:
  description: The machine as in C(ovm vm show -o json), without its vm.cfg.
  returned: if the machine exists
  type: dict
"""

import hashlib
import json
import re
import tempfile
from ipaddress import ip_address, ip_interface, ip_network
from typing import NamedTuple

from ansible_collections.ovm.pool.plugins.module_utils.client import Failure, MachineModule


class Limit(NamedTuple):
    api_key: str
    configuration_key: str


LIMITS: dict[str, Limit] = dict(
    cpu_cap=Limit("cpuCap", "cap"),
    cpu_weight=Limit("cpuWeight", "cpu_weight"),
    disk_iops=Limit("diskIOPS", "disk_iops"),
    disk_rate=Limit("diskMiBPerSecond", "disk_mib_per_second"),
    nic_rate=Limit("interfaceMbps", "vif_mbit_per_second"),
)
DIGEST_TAGS = dict(user_data="ansible/user-data", network_config="ansible/network-config")
SETTINGS = ("memory", "vcpus", "autostart", "protect", "preferred_servers", "cpu", "devices", *LIMITS)
CLOUD_INIT = ("ssh_keys", "user", "hostname", "dns", "search_domains", *DIGEST_TAGS)
CABLE = ("own_address", "unplugged", "vlans")
TEXTS = dict(type="list", elements="str")
OPTIONS = dict(
    {key: {} for key in ("template", "memory", "repository", "user", "hostname", "group")},
    **{key: TEXTS for key in ("disks", "networks", "addresses", "gateways", "firewall", "dns", "search_domains", "preferred_servers")},
    **{key: dict(type="int") for key in LIMITS},
    state=dict(choices=["present", "absent"], default="present"),
    configuration=dict(no_log=True),
    user_data=dict(no_log=True),
    network_config=dict(no_log=True),
    ssh_keys=dict(TEXTS, no_log=False),
    own_address=dict(type="bool"),
    unplugged=dict(type="bool"),
    vlans=TEXTS,
    devices=TEXTS,
    cpu=dict(choices=["baseline", "host"]),
    vcpus=dict(type="int"),
    tags=dict(type="dict"),
    cloud_init=dict(type="bool"),
    autostart=dict(type="bool"),
    protect=dict(choices=["auto", "on", "off"]),
    delete_disks=dict(type="bool", default=False),
    force=dict(type="bool", default=False),
)


def mebibytes(text):
    """Returns None if the text is no size."""
    match = re.fullmatch(r"([0-9]+(?:[.,][0-9]{1,2})?) ?([MGT])(I?B)?", text.upper())
    return match and int(float(match[1].replace(",", ".")) * 1024 ** "MGT".index(match[2]) + 0.5)


def size(text):
    return f"{mebibytes(text)}M" if mebibytes(text) else text


def limit_value(value: int) -> int:
    """Ansible accepts `true` and `off` as numbers."""
    if isinstance(value, bool):
        raise ValueError("a limit is a whole number, or 0 for no limit")
    return value


def rule(text):
    """Returns one spelling for each firewall rule."""
    match = re.fullmatch(r"(tcp|udp):(\d+)(?:-(\d+))?(?::(.+))?", text)
    if not match:
        raise ValueError(f"{text!r} is no rule such as tcp:443 or udp:5000-5010:10.0.0.0/8")
    transport, low, high, source = match.groups()
    return f"{transport}:{low}" + (f"-{high}" if high not in (None, low) else "") + (f":{ip_network(source)}" if source else "")


def digest(secret, machine):
    """Everybody who sees the machine can read the tag. scrypt makes it slow to guess a password in a known text."""
    return hashlib.scrypt(secret.encode(), salt=machine["uuid"].encode(), n=2**14, r=8, p=5, dklen=16).hex()


def saved_text(key: str, text: str) -> str:
    """Returns the text as the command line reads it. Ansible's lookups keep the byte order mark and CRLF, and know only UTF-8."""
    if re.search("[\0\ud800-\udfff]", text):
        raise Failure(f"The option `{key}` is no text in UTF-8. Save its file as UTF-8.")
    return text.removeprefix("\ufeff").replace("\r\n", "\n")


def wishes(params):
    """Returns the given options in the spelling of `describe`."""
    spellings = dict(
        dict.fromkeys(LIMITS, limit_value),
        memory=size,
        disks=lambda disks: [size(disk) for disk in disks],
        addresses=lambda texts: sorted(str(ip_interface(text) if "/" in text else ip_address(text)) for text in texts),
        gateways=lambda texts: texts if texts == ["none"] else sorted(str(ip_address(text)) for text in texts),
        dns=lambda texts: [str(ip_address(text)) for text in texts],
        firewall=lambda texts: sorted({rule(text) for text in texts}),
        ssh_keys=lambda texts: sorted(set(re.findall(r"^ *([^#\s].*?)\s*$", "\n".join(texts).replace("\t", " "), re.MULTILINE))),
        vlans=lambda names: sorted(set(names)),
        devices=lambda names: sorted(set(names)),
        preferred_servers=lambda names: sorted(set(names)),
        tags=lambda tags: {str(key): text if text is None or isinstance(text, str) else json.dumps(text) for key, text in tags.items()},
        user_data=lambda text: f"{len(text.encode())} secret bytes",
        network_config=lambda text: f"{len(text.encode())} secret bytes",
    )
    wished = {}
    for key in OPTIONS:
        if params[key] is not None and key not in ("state", "template", "configuration", "delete_disks", "force"):
            try:
                wished[key] = spellings.get(key, lambda value: value)(params[key])
            except ValueError as error:
                raise Failure(f"The option `{key}` is not valid: {error}. Correct the task.") from None
    if wished.get("cloud_init") is False and any(key in wished for key in CLOUD_INIT):
        raise Failure(f"`cloud_init: false` excludes the options {', '.join(CLOUD_INIT)}. Remove them from the task.")
    if "gateways" in wished and not (wished["gateways"] and wished.get("addresses")):
        raise Failure("The option `gateways` needs at least one router, and `addresses`. Add them, or remove `gateways`.")
    if wished.get("addresses") == []:
        raise Failure("The option `addresses` is empty. Remove the option to keep the address that the network gives.")
    return wished


def describe(module, machine, wished):
    """Returns the present value of each wished option."""
    needs, guest, first = machine["requirements"], machine.get("cloudInit", {}), (machine["interfaces"] or [{}])[0]
    present = dict(
        memory=f"{needs['memoryMiB']}M",
        vcpus=needs["virtualCPUs"],
        autostart=machine["autostart"],
        protect=machine.get("protection", {}).get("setting"),
        preferred_servers=sorted(machine["preferredServers"]),
        cpu=machine["cpu"],
        devices=sorted(needs.get("devices", [])),
        group=machine.get("group"),
        networks=[interface["bridge"] for interface in machine["interfaces"]],
        gateways=["none"] if first.get("noGateway") else sorted(str(ip_address(text)) for text in first.get("gateways", [])),
        own_address=first.get("ownAddress", False),
        unplugged=first.get("unplugged", False),
        vlans=first.get("vlans", []),
        firewall=sorted(rule(text) for text in machine["firewall"]),
        cloud_init=bool(guest),
        ssh_keys=sorted({key.strip() for key in guest.get("keys", [])}),
        user=guest.get("user"),
        hostname=guest.get("hostName"),
        dns=[str(ip_address(text)) for text in guest.get("nameServers", [])],
        user_data=f"{guest.get('userDataBytes', 0)} secret bytes",
        network_config=f"{guest.get('networkConfigBytes', 0)} secret bytes",
        search_domains=guest.get("searchDomains", []),
    )
    present.update({key: machine.get("limits", {}).get(limit.api_key, 0) for key, limit in LIMITS.items()})
    # A wish without a prefix length accepts each length. A wish for one IP version accepts each address of the other one.
    fixed = {ip_interface(text).version: ip_interface(text) for text in first.get("addresses", [])}
    pairs = [(text, fixed.get(ip_interface(text).version)) for text in wished.get("addresses", [])]
    present["addresses"] = sorted(str(address if "/" in text else address.ip) for text, address in pairs if address)
    if set(wished.get("gateways", [])) <= set(present["gateways"]):
        present["gateways"] = wished.get("gateways")
    if any(key in wished for key in ("tags", *DIGEST_TAGS)):
        tags = {tag["key"]: tag["value"] for tag in module.client.read("vm tag ls", module.name)["tags"]}
        present["tags"] = {key: tags.get(key) for key in wished.get("tags", {})}
        for key, tag in DIGEST_TAGS.items():
            secret = module.params[key]
            if secret and present[key] == wished.get(key) and tags.get(tag) != digest(secret, machine):
                present[key] += " with another digest"
    if "disks" in wished or "repository" in wished:
        disks = volumes(module, machine)
        present["disks"] = [
            f"{disk['sizeMiB']}M" if mebibytes(wish) and "sizeMiB" in disk else disk["name"]
            for wish, disk in zip(wished.get("disks", []), disks)
        ]
        used = {disk["repository"] for disk in disks if disk.get("madeWith") == module.name}
        present["repository"] = ", ".join(sorted(used)) or wished.get("repository")
    return {key: present[key] for key in wished}


def volumes(module, machine):
    """Returns the disks in the order of the vm.cfg. A disk that the pool does not manage has only its path as a name."""
    known = {volume.get("path"): volume for volume in module.client.read("disk ls", vm=module.name)["volumes"]}
    return [known.get(disk["path"], dict(name=disk["path"])) for disk in machine["disks"] if not disk["isCDROM"]]


def refuse_impossible(module, machine, present, wished):
    def refuse(key, advice):
        raise Failure(f"The module cannot change `{key}` of {module.name} from {present[key]} to {wished[key]}. {advice}")

    if "networks" in wished and wished["networks"][: len(present["networks"])] != present["networks"]:
        refuse("networks", "Use `ovm vm nic set --network` or `ovm vm nic detach` for the interfaces that differ, or correct the task.")
    if present.get("repository") != wished.get("repository"):
        refuse("repository", "Move the disks with `ovm disk move`, or correct the task.")
    if len(present.get("disks", [])) < len(wished.get("disks", [])):
        refuse("disks", "Attach the missing disks with `ovm vm disk attach`, or correct the task.")
    for old, new in zip(present.get("disks", []), wished.get("disks", [])):
        if old != new and not (mebibytes(old) and mebibytes(new) and mebibytes(old) < mebibytes(new)):
            refuse("disks", "The module can only enlarge a disk of the pool. Correct the task.")
    if module.params["configuration"] is not None:
        stored = module.client.call("vm show", module.name, config=True)
        old, new = (json.loads(module.client.run("vm", "config", "check", "-o", "json", "-", stdin=text))
                    for text in (stored, module.params["configuration"]))
        # The pool adds the UUID and the MAC addresses, and has its own name for the machine.
        new.setdefault("uuid", old.get("uuid"))
        for had, interface in zip(old.get("vif", []), new.get("vif", [])):
            if "mac" in had:
                interface.setdefault("mac", had["mac"])
        # An option replaces a limit of the text. A limit that the task does not name keeps its value.
        limits = {limit.configuration_key for key, limit in LIMITS.items() if key in wished or limit.configuration_key not in new}
        keys = sorted(key for key in {*old, *new} - {"name", "warnings", *limits} if old.get(key) != new.get(key))
        if keys:
            raise Failure(
                f"The vm.cfg of {module.name} differs from `configuration` in: {', '.join(keys)}. "
                f"Change the machine with `ovm vm edit {module.name}`, or correct the task."
            )


def private_file(module, text):
    """Ansible deletes the file when the module ends."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=module.tmpdir, delete=False) as file:
        file.write(text)
    return file.name


def setting_options(values):
    options = {key: values.get(key) for key in ("memory", "vcpus", "protect", "cpu")}
    if "devices" in values:
        options["device"] = values["devices"] or "none"
    if "autostart" in values:
        options["autostart"] = "on" if values["autostart"] else "off"
    if "preferred_servers" in values:
        options["preferred"] = ",".join(values["preferred_servers"])
    return options


def cloud_init_options(module, values):
    options = {key: values.get(key) for key in ("user", "hostname")}
    if "ssh_keys" in values:
        options["ssh_key"] = private_file(module, "\n".join(values["ssh_keys"])) if values["ssh_keys"] else "none"
    if "dns" in values:
        options["dns"] = values["dns"] or "none"
    if "search_domains" in values:
        options["search_domain"] = values["search_domains"] or "none"
    if "network_config" in values:
        options["network_config"] = private_file(module, module.params["network_config"]) if module.params["network_config"] else "none"
    if "user_data" in values:
        options.update(user_data="-" if module.params["user_data"] else "none", stdin=module.params["user_data"])
    return options


def store_digest(module, machine):
    for key, tag in DIGEST_TAGS.items():
        if module.params[key]:
            module.change("vm tag set", module.name, tag, digest(module.params[key], machine))


def create(module, wished):
    options = dict(setting_options(wished), **cloud_init_options(module, wished))
    if module.params["configuration"] is not None:
        options["file"] = private_file(module, module.params["configuration"])
    if "networks" in wished:
        options["network"] = wished["networks"] or "none"
    if wished.get("cloud_init"):
        options["hostname"] = wished.get("hostname", re.sub(r"[._]", "-", module.name))
    module.change(
        "vm create", module.name, template=module.params["template"], disk=wished.get("disks"), repository=wished.get("repository"),
        ip=wished.get("addresses"), gateway=wished.get("gateways"), group=wished.get("group"),
        no_cloud_init=wished.get("cloud_init") is False, **options)


def update(module, machine, present, wished):
    name = module.name
    new = {key: value for key, value in wished.items() if value != present[key]}
    # The new group may lack the grants of the old devices, and the old group those of the new ones.
    later_devices = new.get("devices") if "group" in new else None
    if later_devices:
        new["devices"] = [device for device in present["devices"] if device in later_devices]
    if any(key in new for key in SETTINGS):
        module.change("vm set", name, **setting_options(new), **{key: new.get(key) for key in LIMITS})
    # The group decides which networks the machine may use. The firewall must be ready before a new interface.
    if "group" in new:
        module.change("vm set", name, group=new["group"])
    if later_devices:
        module.change("vm set", name, device=later_devices)
    if "firewall" in new:
        module.change("vm firewall", name, clear=True, allow=new["firewall"])
    for network in new.get("networks", [])[len(present.get("networks", [])):]:
        module.change("vm nic attach", name, network)
    if any(key in new for key in CABLE):
        options = {key if new[key] else f"no_{key}": True for key in ("own_address", "unplugged") if key in new}
        if "vlans" in new:
            options["vlans"] = new["vlans"] or "none"
        if new.get("own_address"):
            # The interface would release its addresses.
            options.update(ip=module.params["addresses"], gateway=module.params["gateways"])
        module.change("vm nic set", name, "0", **options)
    if ("addresses" in new or "gateways" in new) and not new.get("own_address"):
        # The command replaces all addresses, so it must repeat those of the other IP version.
        first = (machine["interfaces"] or [{}])[0]
        versions = {ip_interface(text).version for text in wished["addresses"]}
        addresses, gateways = (
            wished.get(key, []) + [text for text in first.get(key, []) if ip_interface(text).version not in versions]
            for key in ("addresses", "gateways"))
        module.change("vm nic set", name, "0", ip=addresses, gateway="none" if "none" in gateways else gateways)
    if "disks" in new:
        for disk, old, wish in zip(volumes(module, machine), present["disks"], new["disks"]):
            if old != wish:
                module.change("disk resize", disk["name"], size=wish)
    if new.get("cloud_init") is False:
        module.change("vm cloud-init delete", name)
    elif any(key in new for key in ("cloud_init", *CLOUD_INIT)):
        module.change("vm cloud-init set", name, **cloud_init_options(module, new))
        if any(key in new for key in DIGEST_TAGS):
            store_digest(module, machine)
        if "server" in machine:
            module.warn(f"{name} is not off. Its guest reads the new cloud-init settings at its next boot.")
    for key, value in new.get("tags", {}).items():
        if value != present["tags"][key]:
            module.change(*(("vm tag delete", name, key) if value is None else ("vm tag set", name, key, value)))


def delete(module, machine):
    if machine["isLocked"]:
        raise Failure(f"{module.name} is locked. Unlock it with `ovm vm unlock {module.name}`.")
    if "delete" not in machine["operations"]:
        if not module.params["force"]:
            raise Failure(f"{module.name} is {machine['status']}, so it cannot be deleted. Stop it first, or add `force: true`.")
        module.change("vm stop", module.name, force=True)
    module.change("vm delete", module.name, disks=module.params["delete_disks"])


def converge(module):
    machine = module.find()
    before = dict(state="present" if machine else "absent")
    if module.params["state"] == "absent":
        if machine:
            delete(module, machine)
        return before, dict(state="absent")

    for key in ("configuration", *DIGEST_TAGS):
        module.params[key] = module.params[key] and saved_text(key, module.params[key])
    module.params["ssh_keys"] = module.params["ssh_keys"] and [saved_text("ssh_keys", text) for text in module.params["ssh_keys"]]
    wished = wishes(module.params)
    if machine:
        present = describe(module, machine, wished)
        refuse_impossible(module, machine, present, wished)
        update(module, machine, present, wished)
        before.update(present)
    else:
        create(module, wished)
        if not module.check_mode:
            machine = module.client.read("vm show", module.name)
            store_digest(module, machine)
            rest = {key: wished[key] for key in ("firewall", "tags", *CABLE, *LIMITS) if key in wished}
            update(module, machine, describe(module, machine, rest), rest)
    return before, dict(wished, state="present")


def main():
    exclusive = [("configuration", key) for key in ("template", "memory", "vcpus", "disks", "repository", "networks", "cpu", "devices")]
    MachineModule(OPTIONS, mutually_exclusive=exclusive).finish(converge)


if __name__ == "__main__":
    main()
