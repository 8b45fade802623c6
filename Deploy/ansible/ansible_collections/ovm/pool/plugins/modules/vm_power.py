DOCUMENTATION = """
module: vm_power
short_description: Start, stop, reboot, pause or suspend a virtual machine
description:
  - The module waits until the pool has done the work. It does not wait until the guest accepts logins.
  - If a task is working on the machine, the module first waits for that task. It does not wait with I(force).
  - The module supports check mode and diff mode.
author: ovm maintainers
extends_documentation_fragment: ovm.pool.client
options:
  name:
    description: The name of the machine.
    type: str
    required: true
  state:
    description:
      - C(started) also lets a paused or suspended machine run again.
      - C(rebooted) is a change each time. It starts a machine that is off.
    type: str
    choices: [started, stopped, rebooted, paused, suspended]
    required: true
  force:
    description: Cut the power for C(stopped) and C(rebooted). Unwritten data is lost.
    type: bool
    default: false
  force_after:
    description: Cut the power if the guest has not shut down after these seconds. By default, the module waits without a limit.
    type: int
"""

EXAMPLES = """
- name: Stop web1, and give its guest two minutes
  ovm.pool.vm_power:
    name: web1
    state: stopped
    force_after: 120
"""

RETURN = """
machine:
  description: The machine as in C(ovm vm show -o json), without its vm.cfg.
  returned: if the machine exists
  type: dict
"""

from contextlib import suppress

from ansible_collections.ovm.pool.plugins.module_utils.client import Failure, MachineModule

# For each state: its status, its usual operation, and the statuses that need another operation.
STATES = {
    "started": ("Running", "start", {"Paused": "unpause", "Suspended": "resume"}),
    "stopped": ("PoweredOff", "stop", {}),
    "rebooted": ("Running", "reboot", {"PoweredOff": "start", "Error": "start"}),
    "paused": ("Paused", "pause", {}),
    "suspended": ("Suspended", "suspend", {}),
}


def converge(module):
    name, state, force, seconds = (module.params[key] for key in ("name", "state", "force", "force_after"))
    goal, usual, others = STATES[state]
    machine = module.find()
    if machine is None:
        if not module.check_mode:
            raise Failure(f'There is no virtual machine "{name}". Create it with the module ovm.pool.vm.')
        module.warn(f'There is no virtual machine "{name}". The check assumes that an earlier task creates it.')
        module.changed = True
        return {}, dict(status=goal)
    if "task" in machine and not force and machine["status"] != "Unknown":
        # Somebody else has started this task. Only the status after it counts.
        with suppress(Failure):
            module.client.call("task watch", str(machine["task"]))
        machine = module.client.read("vm show", name)

    status, allowed = machine["status"], machine["operations"]
    # A machine that is off can be waiting for an automatic start. A stop cancels that start.
    is_waiting = status == "PoweredOff" and machine["intent"] == "running"
    if status != goal or state == "rebooted" or is_waiting:
        operation = others.get(status, usual)
        if (state, status) == ("stopped", "Error") and operation not in allowed:
            module.warn(f"{name} had the status Error. {machine.get('cause', '')}")
            operation = "reset-status"
        # In a real run, the pool refuses with its own advice.
        if module.check_mode and operation not in allowed and not force and not is_waiting:
            raise Failure(f"{name} is {status}{' and locked' * machine['isLocked']}, so the pool would refuse `ovm vm {operation}`.")
        options = dict(force=force, timeout=None if force else seconds) if operation in ("stop", "reboot") else {}
        module.change(f"vm {operation}", name, **options)
    return dict(status=status), dict(status=goal)


def main():
    options = dict(state=dict(choices=list(STATES), required=True), force=dict(type="bool", default=False), force_after=dict(type="int"))
    MachineModule(options).finish(converge)


if __name__ == "__main__":
    main()
