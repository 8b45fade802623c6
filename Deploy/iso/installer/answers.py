"""The answers of an installation, and their rules. A file and a person give the same answers."""

import dataclasses
import ipaddress
import json
import re
import tomllib

import credentials

BOND_MODES = ("active-backup", "802.3ad")
LARGEST_FILE = 65536


class Refusal(Exception):
    """The text has the cause, and then what to do. It never has a secret."""


def matches(pattern):
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value, re.ASCII) is not None


def list_of(accepts, most):
    return lambda values: isinstance(values, list) and len(values) <= most and all(map(accepts, values))


def is_flag(value):
    return isinstance(value, bool)


def is_address(text):
    try:
        return matches(r"[0-9a-fA-F.:]+")(text) and not ipaddress.ip_address(text).is_unspecified
    except ValueError:
        return False


def is_server_address(text):
    if not matches(r"[0-9a-fA-F.:]+/\d+")(text):
        return False
    try:
        interface = ipaddress.ip_interface(text)
    except ValueError:
        return False
    ip, network = interface.ip, interface.network
    is_edge = network.num_addresses > 2 and ip in (network.network_address, network.broadcast_address)
    return not (is_edge or ip.is_loopback or ip.is_multicast or ip.is_link_local or ip.is_unspecified)


def is_second_address(text):
    """Its subnet becomes the migration network of a new pool."""
    if not is_server_address(text):
        return False
    network = ipaddress.ip_interface(text).network
    return network.prefixlen >= 8 and network.num_addresses > 1 and network.network_address.packed[0] != 0 and not network.is_reserved


# A shell reads these options, in update-grub.
BOOT_OPTIONS = (matches(r"[\w .,:=+%/@-]{0,500}"), "boot options without quotes or brackets")
DISK = (matches(r"[ -~]{1,200}"), "the serial number of a disk, in quotes")
CARDS = (lambda value: value and list_of(matches(r"[\w:]{1,17}"), 8)(value), "a list of 1 to 8 names of cards or MAC addresses with colons")
BOND = (BOND_MODES.__contains__, " or ".join(BOND_MODES))
VLAN = (lambda value: type(value) is int and 1 <= value <= 4094, "a number from 1 to 4094")
RULES = {
    "disk": DISK,
    "mirror_disk": DISK,
    "erase": (is_flag, "true or false"),
    "name": (matches(r"(?!(any|auto|localhost)$)[a-z]([a-z0-9-]{0,48}[a-z0-9])?"),
             "up to 50 small letters, digits and inner dashes, with a letter first, and not any, auto or localhost"),
    "cards": CARDS,
    "bond": BOND,
    "vlan": VLAN,
    "address": (is_server_address, "the server's IP address with its prefix, such as 10.0.0.11/24"),
    "gateway": (is_address, "an IP address"),
    "dns": (list_of(is_address, 3), "a list of up to 3 IP addresses"),
    "ntp": (list_of(matches(r"[\w.:-]{1,253}"), 8), "a list of up to 8 names or IP addresses"),
    "second_cards": CARDS,
    "second_bond": BOND,
    "second_vlan": VLAN,
    "second_address": (is_second_address, "the server's IP address with the prefix of its subnet, such as 10.0.1.11/24"),
    "second_mtu": (lambda value: type(value) is int and 1280 <= value <= 9216, "a number from 1280 to 9216"),
    "password": (lambda value: isinstance(value, str) and value.isprintable() and 10 <= len(value) <= 100, "10 to 100 characters"),
    "pool": (matches(r"[A-Za-z0-9][\w.-]{0,62}"), "1 to 63 letters, digits, dots, dashes and underscores, with a letter or digit first"),
    "token": (matches(r"ovm1\.[\w-]{130,4000}"), "a whole join token, which begins with `ovm1.`"),
    "witness": (is_flag, "true or false"),
    "keyboard": (matches(r"[a-z]{2,8}"), "a layout such as us, gb, de or fr"),
    "ssh_keys": (list_of(lambda key: isinstance(key, str), 20), "a list of up to 20 public SSH keys"),
    "serial_console": (is_flag, "true or false"),
    "xen_options": BOOT_OPTIONS,
    "linux_options": BOOT_OPTIONS,
}


def check_password(password: str) -> None:
    if credentials.is_sample(password):
        raise Refusal("The `password` is the sample of the manual, which everybody can read. Choose your own, such as four random words.")
    if credentials.is_common(password):
        raise Refusal("The `password` is among the first ones that an attacker tries. Choose another one, such as four random words.")


def check_ssh_keys(keys: list[str]) -> None:
    for place, key in enumerate(keys, 1):
        if not credentials.is_public_key(key):
            raise Refusal(f"Key {place} of `ssh_keys` is not one whole public SSH key. Copy the whole line of its .pub file. "
                          "`ssh-keygen -i -f FILE` makes that line from a public key of PuTTY.")


def checked(key, value):
    accepts, wanted = RULES[key]
    # Some hashes are also too long, which is not the cause.
    if key == "password" and isinstance(value, str) and credentials.is_hash(value):
        raise Refusal("The `password` is a hash, and the installer would take its characters as the password. Enter the password itself.")
    if key == "password" and isinstance(value, str) and not value.isprintable():
        raise Refusal("The `password` has an invisible character, such as a non-breaking space. Type it again. "
                      "In a file, put it in single quotes if it has a backslash.")
    if not accepts(value):
        quotes = ", in quotes" if key == "password" and not isinstance(value, str) else ""
        raise Refusal(f"The value of `{key}` is not valid. Enter {wanted}{quotes}.")
    if key == "password":
        check_password(value)
    if key == "ssh_keys":
        check_ssh_keys(value)
    return value


def check_gateway(gateway, address):
    router, own = ipaddress.ip_address(gateway), ipaddress.ip_interface(address)
    is_near = router in own.network or (router.is_link_local and router.version == own.version == 6)
    # In IPv6, the first address of a subnet stands for its routers.
    is_edge = own.version == 4 and own.network.num_addresses > 2 and router in (own.network.network_address, own.network.broadcast_address)
    if not is_near or is_edge or router == own.ip:
        raise Refusal(f"The gateway {gateway} is no other computer in the network {own.network}. Correct the gateway or the address.")


def check_subnets(second_address, address):
    second, first = ipaddress.ip_interface(second_address).network, ipaddress.ip_interface(address).network
    if second.version == first.version and second.overlaps(first):
        raise Refusal(f"The subnet {second} of `second_address` overlaps the first one, {first}. Choose another subnet.")


def check_second_network(answers, keys):
    if not any(key.startswith("second_") for key in keys):
        return
    for key in "second_cards", "second_address":
        if key not in keys:
            raise Refusal(f"The second network lacks the key `{key}`. Add it, with {RULES[key][1]}.")
    if len(answers.second_cards) > 1 and not answers.second_bond:
        raise Refusal(f"Several `second_cards` need a bond. Set `second_bond` to {BOND[1]}.")
    check_subnets(answers.second_address, answers.address)


@dataclasses.dataclass(repr=False)
class Answers:
    """docs/reference/answer-file.md explains each field. Without `pool`, the server joins a pool."""

    disk: str = ""
    mirror_disk: str = ""
    erase: bool = False
    name: str = ""
    cards: list = ()
    bond: str = ""
    vlan: int = 0
    address: str = ""
    gateway: str = ""
    dns: list = ()
    ntp: list = ()
    second_cards: list = ()
    second_bond: str = ""
    second_vlan: int = 0
    second_address: str = ""
    second_mtu: int = 1500
    password: str = ""
    pool: str = ""
    token: str = ""
    witness: bool = False
    keyboard: str = "us"
    ssh_keys: list = ()
    serial_console: bool = False
    xen_options: str = ""
    linux_options: str = ""

    @property
    def ip(self):
        return ipaddress.ip_interface(self.address).ip

    def endpoint(self, port):
        return f"{self.ip}:{port}" if self.ip.version == 4 else f"[{self.ip}]:{port}"


def parse(content):
    """Reads the bytes of an answer file."""
    if len(content) > LARGEST_FILE:
        raise Refusal(f"The file has more than {LARGEST_FILE} bytes. Shorten it.")
    try:
        values = tomllib.loads(content.decode(json.detect_encoding(content)))
    except UnicodeError:
        raise Refusal("The file is not text in UTF-8 or UTF-16. Save it as UTF-8.") from None
    except RecursionError:
        raise Refusal("The file has too many brackets inside each other. No value needs more than one pair.") from None
    except ValueError as error:
        # The rest of the error can quote a part of the password.
        place = "".join(re.findall(r" \(at line \d+, column \d+\)$", str(error)))
        raise Refusal(f"The file is not valid TOML{place}. Correct it. Use straight quotes and plain spaces, "
                      "and single quotes around a text with a backslash.") from None
    for key, value in values.items():
        if key not in RULES:
            raise Refusal(f"The key {key[:40]!r} is unknown. Use only these: {', '.join(RULES)}.")
        checked(key, value)
    for key in "disk", "name", "cards", "address", "password":
        if key not in values:
            raise Refusal(f"The key `{key}` is missing. Add it, with {RULES[key][1]}.")
    answers = Answers(**values)
    if bool(answers.pool) == bool(answers.token):
        raise Refusal("The file needs exactly one of `pool` and `token`. Set `pool` to found a pool, or `token` to join one.")
    if answers.witness and answers.pool:
        raise Refusal("A `witness` cannot found a pool. Replace `pool` by `token`.")
    if len(answers.cards) > 1 and not answers.bond:
        raise Refusal(f"Several cards need a bond. Set `bond` to {RULES['bond'][1]}.")
    if answers.gateway:
        check_gateway(answers.gateway, answers.address)
    if answers.mirror_disk == answers.disk:
        raise Refusal("`mirror_disk` names the same disk as `disk`. Set it to the serial number of the other disk.")
    check_second_network(answers, values)
    return answers


def for_server(files, serials):
    """Returns the answers of the one file that names a disk of this server. `files` has the bytes for each name."""
    if not files:
        raise Refusal("The medium has no file *.toml outside of folders. Check the whole name, because Windows hides an ending .txt.")
    found = {}
    for name, content in sorted(files.items()):
        try:
            answers = parse(content)
        except Refusal as refusal:
            raise Refusal(f"{name}: {refusal}") from None
        # Some sticks show one file system twice: as the whole disk, and as a partition.
        if answers.disk in serials and answers not in found.values():
            found[name] = answers
    if not found:
        raise Refusal(f"No file *.toml names a disk of this server. Set `disk` to one of these: {', '.join(filter(None, serials))}")
    if len(found) > 1:
        raise Refusal(f"Several files name disks of this server: {', '.join(found)}. Keep only one of them.")
    return found.popitem()[1]
