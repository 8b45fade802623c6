"""The provider for Terraform and OpenTofu."""

import signal

from tf import iface, provider, runner
from tf.schema import Schema

from client import INTERRUPTED, Client, Failure
from fields import NUMBER, Field, is_known
from machine import Machine
from objects import BackupPlan, Disk, Group, Network, Rule
from run import Run
from servicer import Servicer
from sources import MachineSource, NetworkSource, TemplateSource


class Provider(iface.Provider):
    run = Run()

    def full_name(self):
        return "ovm.invalid/ovm/ovm"

    def get_model_prefix(self):
        return "ovm_"

    def get_provider_schema(self, diags):
        return Schema([Field("pool", computed=False), Field("timeout_seconds", NUMBER, computed=False)])

    def get_data_sources(self):
        return [MachineSource, NetworkSource, TemplateSource]

    def get_resources(self):
        return [Machine, Disk, Network, Rule, BackupPlan, Group]

    def validate_config(self, diags, config):
        seconds = config["timeout_seconds"]
        if seconds is not None and is_known(seconds) and not (isinstance(seconds, int) and seconds > 0):
            diags.add_error("`timeout_seconds` is not valid", "Use a whole number above 0.")

    def configure_provider(self, diags, config):
        self._config = config

    def connect(self, warn, kind=Client):
        if not is_known(self._config):
            raise Failure("The settings of the provider are not known yet. Use values that depend on no resource.")
        return kind(self._config["pool"], self._config["timeout_seconds"] or 1800, warn)


class GentleStop(runner._ShutdownInterceptor):
    """After Ctrl-C the library would drop all calls. The state would then lack the machines that were just created."""

    def intercept_service(self, continuation, details):
        if details.method.endswith(("/StopProvider", "/Shutdown")):
            INTERRUPTED.set()
        if details.method.endswith("/StopProvider"):
            return continuation(details)
        return super().intercept_service(continuation, details)


signal.signal(signal.SIGINT, signal.SIG_IGN)
runner._ShutdownInterceptor = GentleStop
provider.ProviderServicer = Servicer
runner.run_provider(Provider())
