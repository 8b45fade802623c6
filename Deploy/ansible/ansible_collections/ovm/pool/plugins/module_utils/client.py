"""Runs the command line for the inventory and the modules."""

import json
import re
import subprocess

from ansible.module_utils.basic import AnsibleModule


class Failure(Exception):
    """A text with the cause, and with what to do."""


class Client:
    def __init__(self, program, pool, warn):
        self.program, self.pool, self.warn = program, pool, warn

    def run(self, *arguments, stdin=""):
        """Returns the output. Every user of the computer can read the arguments, so a secret belongs into `stdin` or a file."""
        try:
            done = subprocess.run([self.program, *arguments], input=stdin.encode(), capture_output=True, check=False)
        except OSError as error:
            raise Failure(f"{self.program} cannot be run: {error.strerror}. Install ovm-client, or set `program`.") from None
        complaint = done.stderr.decode(errors="replace").strip()
        if done.returncode != 0:
            raise Failure(complaint or f"{self.program} has ended with status {done.returncode}.")
        for warning in re.findall(r"^Warning: (.*)", complaint, re.MULTILINE):
            self.warn(warning)
        return done.stdout.decode()

    def call(self, command, *values, stdin="", **options):
        """Runs a command such as `vm tag set`. None and False omit an option, True is a flag, and a list repeats the option."""
        arguments = command.split()
        for key, given in dict(options, pool=self.pool, output="json").items():
            option = "--" + key.replace("_", "-")
            for value in given if isinstance(given, list) else [given]:
                if value is True:
                    arguments.append(option)
                elif value is not None and value is not False:
                    arguments += [f"{option}={value}"] if value != "" else [option, ""]
        return self.run(*arguments, *(["--", *values] if values else []), stdin=stdin)

    def read(self, command, *values, **options):
        """Reads the newest state. Without `--fresh`, a server could answer with the state before the last change."""
        return json.loads(self.call(command, *values, fresh=True, **options))


class MachineModule(AnsibleModule):
    """A module for one virtual machine."""

    def __init__(self, options, **rules):
        common = dict(name=dict(required=True), pool=dict(type="path"), program=dict(default="ovm"))
        super().__init__(dict(common, **options), supports_check_mode=True, **rules)
        self.client = Client(self.params["program"], self.params["pool"], self.warn)
        self.name = self.params["name"]
        self.changed = False
        # The command line would take `web*` as a pattern, and change many machines.
        if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]*", self.name):
            self.fail_json(msg=f'"{self.name}" is not the name of one virtual machine. Use only letters, digits and the signs . _ -')

    def find(self):
        """Returns the machine, or None. Only the list tells a missing machine from another failure."""
        return self.client.read("vm show", self.name) if self.client.read("vm ls", self.name)["machines"] else None

    def change(self, command, *values, **options):
        """Runs a command that changes the pool, and waits for its task. In check mode, nothing runs."""
        if not self.check_mode:
            self.client.call(command, *values, **options)
        self.changed = True

    def finish(self, work):
        """Runs `work`, which returns the state before and after, and ends the module."""
        try:
            before, after = work(self)
            machine = self.find()
        except Failure as failure:
            self.fail_json(msg=str(failure), changed=self.changed)
        # A vm.cfg can have a password for VNC.
        result = dict(machine={key: value for key, value in machine.items() if key != "configuration"}) if machine else {}
        self.exit_json(changed=self.changed, diff=dict(before=before, after=after), **result)
