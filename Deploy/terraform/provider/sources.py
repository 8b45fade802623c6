"""The data sources. Each one reads an object by its name."""

from typing import Any

from tf import iface
from tf.schema import Schema

from client import path
from fields import FLAG, LIST, NUMBER, TEXT, Field, ObjectList
from lifecycle import PoolObject, values
from machine import OPTIONS, ORIGIN, SECRET_FIELDS, Machine
from objects import Network


class Template(PoolObject):
    """It is no resource, because the command line makes a template from a file or from a machine."""

    NAME = "template"
    COLLECTION = "templates"
    FIELDS = [
        Field("name", TEXT, "name"),
        Field("description", TEXT, "description"),
        Field("status", TEXT, "status"),
        Field("approved", FLAG, "approved"),
        Field("memory_mib", NUMBER, "memoryMiB"),
        Field("vcpus", NUMBER, "virtualCPUs"),
        Field("firmware", TEXT, "firmware"),
        Field("os", TEXT, "os"),
        Field("networks", LIST),
        Field("disks_mib", ["list", NUMBER]),
    ]

    def describe(self, document: dict[str, Any], state: dict[str, Any]) -> dict[str, Any]:
        sizes = [disk["sizeMiB"] for disk in document["disks"]]
        return values(self.FIELDS, document) | {"networks": document.get("networks", []), "disks_mib": sizes}


class AnyNetwork(Network):
    """A bridge of the servers counts too, although no resource has defined it."""

    def fetch(self, state: dict[str, Any]) -> Any:
        return self.api.find(path(self.COLLECTION, state["name"]))


class AnyMachine(Machine):
    """It has no configuration that could name the addresses of its interfaces."""

    def describe(self, document: dict[str, Any], state: dict[str, Any]) -> dict[str, Any]:
        interfaces = [
            {"network": each["bridge"], "addresses": each.get("addresses", []), "gateways": each.get("gateways", [])}
            for each in document["interfaces"]]
        return super().describe(document, state) | {"interfaces": interfaces}


class Source(iface.DataSource):
    OBJECT: Any
    LEFT_OUT: list[Field] = []

    def __init__(self, provider: Any) -> None:
        self._object = self.OBJECT(provider)

    @classmethod
    def get_name(cls) -> str:
        return cls.OBJECT.NAME

    @classmethod
    def _outputs(cls) -> list[Field]:
        return [field for field in cls.OBJECT.FIELDS if field.name != "name" and field not in cls.LEFT_OUT]

    @classmethod
    def get_schema(cls) -> Any:
        forms = {field.name: field.form() if isinstance(field, ObjectList) else field.type.form for field in cls._outputs()}
        return Schema([Field("name", required=True), *(Field(name, form, optional=False) for name, form in forms.items())])

    def read(self, ctx: Any, config: dict[str, Any]) -> dict[str, Any] | None:
        state = self._object.import_(ctx, config["name"])
        return state and config | {field.name: state[field.name] for field in self._outputs()}


class TemplateSource(Source):
    OBJECT = Template


class NetworkSource(Source):
    OBJECT = AnyNetwork


class MachineSource(Source):
    OBJECT = AnyMachine
    LEFT_OUT = [*ORIGIN, *SECRET_FIELDS, *OPTIONS]
