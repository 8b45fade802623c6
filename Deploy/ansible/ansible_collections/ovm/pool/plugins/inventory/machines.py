DOCUMENTATION = """
name: machines
short_description: The virtual machines of an ovm pool
description:
  - The name of the inventory file must end in C(ovm.yml) or C(ovm.yaml).
  - The groups are C(tag_KEY), C(tag_KEY_VALUE), C(status_STATUS), C(group_GROUP) and C(server_SERVER). The status is in lower case.
    An underscore replaces each sign that is no letter or digit.
  - C(ansible_host) is the first fixed address. C(ansible_user) is the account that cloud-init gives SSH keys.
  - The other variables are C(ovm_tags), C(ovm_status), C(ovm_group), C(ovm_owner), C(ovm_server), and C(ovm_machine) with all fields of
    C(ovm vm ls -o json). Ansible never evaluates a text from the pool as a template.
  - The plugin omits a machine that has the name of a group or of the local computer.
author: ovm maintainers
extends_documentation_fragment: [constructed, ovm.pool.client]
options:
  plugin:
    description: The name of this plugin.
    type: str
    choices: [ovm.pool.machines]
    required: true
  only:
    description: A Jinja2 condition. The inventory has only the machines that meet it.
    type: str
  seen_addresses:
    description:
      - Use an address that the guest was seen to use, if the machine has no fixed one. Guests with DHCP need this option.
      - The guest controls such an address, so it can send Ansible to another computer.
    type: bool
    default: false
"""

EXAMPLES = """
# shop.ovm.yml
plugin: ovm.pool.machines
only: ovm_group == "shop"
groups:
  large: ovm_machine.requirements.memoryMiB >= 8192
keyed_groups:
  - {key: ovm_owner, prefix: owner}
"""

import re

from ansible.constants import LOCALHOST
from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable
from ansible.utils.unsafe_proxy import wrap_var
from ansible_collections.ovm.pool.plugins.module_utils.client import Client, Failure


def variables_of(machine, tags):
    variables = {f"ovm_{key}": machine.get(key) for key in ("status", "group", "owner", "server")}
    # A user of the pool could write a template into a tag. It would run commands on the computer that runs Ansible.
    return wrap_var(dict(variables, ovm_tags=tags, ovm_machine=machine))


def groups_of(machine, tags):
    """Each group has a prefix, so a tag cannot put a machine into any other group of the inventory."""
    names = [f"status_{machine['status'].lower()}"] + [f"{key}_{machine[key]}" for key in ("group", "server") if key in machine]
    names += [f"tag_{key}" for key in tags] + [f"tag_{key}_{value}" for key, value in tags.items() if value]
    return [re.sub(r"[^A-Za-z0-9]", "_", name) for name in names]


class InventoryModule(BaseInventoryPlugin, Constructable):
    NAME = "ovm.pool.machines"

    def verify_file(self, path):
        return super().verify_file(path) and path.endswith(("ovm.yml", "ovm.yaml"))

    def parse(self, inventory, loader, path, cache=True):
        super().parse(inventory, loader, path, cache)
        # Ansible ignores an unknown key. With a misspelt `only`, a play would reach all machines.
        for key in self._read_config_data(path):
            if not self.has_option(key):
                raise AnsibleParserError(f"{path} has the unknown key `{key}`. `ansible-doc -t inventory {self.NAME}` lists the keys.")
        try:
            self.add_machines(Client(self.get_option("program"), self.get_option("pool"), self.display.warning))
        except Failure as failure:
            raise AnsibleParserError(str(failure)) from None

    def add_machines(self, client):
        # Only this answer has the tags of all machines. One request brings up to 10,000 machines and tags.
        state = client.read("pool show")
        tags = {machine["name"]: {} for machine in state["machines"]}
        for tag in state["tags"]:
            tags[tag["vm"]][tag["key"]] = tag["value"]
        variables = {machine["name"]: variables_of(machine, tags[machine["name"]]) for machine in state["machines"]}
        groups = {machine["name"]: groups_of(machine, tags[machine["name"]]) for machine in state["machines"]}
        # A host hides a group of the same name. So a user's machine `all` or `localhost` would get the plays of others.
        reserved = {*LOCALHOST, *self.inventory.groups, *self.get_option("groups"), *(name for each in groups.values() for name in each)}
        machines = []
        for machine in state["machines"]:
            if self.get_option("only") and not self._compose(self.get_option("only"), variables[machine["name"]]):
                continue
            if machine["name"] in reserved:
                self.display.warning(f"The inventory omits the machine {machine['name']}, because Ansible needs that name. Rename it.")
            else:
                machines.append(machine)

        field = "addresses" if self.get_option("seen_addresses") else "fixedAddresses"
        for machine in machines:
            name = machine["name"]
            login = dict(ansible_host=machine.get(field, [None])[0], ansible_user=machine.get("sshUser"))
            self.add_machine(name, dict(variables[name], **{key: wrap_var(text) for key, text in login.items() if text}), groups[name])

    def add_machine(self, name, variables, groups):
        self.inventory.add_host(name)
        for key, value in variables.items():
            self.inventory.set_variable(name, key, value)
        for group in groups:
            self.inventory.add_child(self.inventory.add_group(group), name)
        strict = self.get_option("strict")
        self._set_composite_vars(self.get_option("compose"), variables, name, strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, name, strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, name, strict)
