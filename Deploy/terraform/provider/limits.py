"""The limits of a machine's CPUs, disks and interfaces. 0 means no limit."""

from client import Failure
from fields import NUMBER, Field
from lifecycle import Values, body, values


class Limit(Field):
    def __init__(self, name: str, key: str, lowest: int, highest: int) -> None:
        super().__init__(name, NUMBER, key)
        self._lowest: int = lowest
        self._highest: int = highest

    def check(self, value: object) -> None:
        if not isinstance(value, int) or not (value == 0 or self._lowest <= value <= self._highest):
            raise Failure(f"`{self.name}` cannot be {value}. Use a whole number from {self._lowest} to {self._highest}, or 0 for no limit.")


LIMITS: list[Limit] = [
    Limit("cpu_cap", "cpuCap", 1, 65_535),
    Limit("cpu_weight", "cpuWeight", 1, 65_535),
    Limit("disk_iops", "diskIOPS", 10, 10_000_000),
    Limit("disk_mib_per_second", "diskMiBPerSecond", 1, 1_000_000),
    Limit("interface_mbps", "interfaceMbps", 1, 100_000),
]


def check_limits(wanted: Values) -> None:
    """The request that creates a machine has no limits, so its dry run cannot refuse a wrong one."""
    for limit in LIMITS:
        limit.check(wanted.get(limit.name, 0))


def present_limits(machine: Values) -> Values:
    return {name: value or 0 for name, value in values(LIMITS, machine.get("limits", {})).items()}


def limits_body(new: Values) -> Values:
    """The part of a request that changes these limits. It is empty without any, because a pool with data format 1 refuses the key."""
    limits: Values = body(LIMITS, new)
    return {"limits": limits} if limits else {}
