"""The parts of Terraform's protocol that the library lacks: the plans of creations and deletions, and write-only attributes."""

import json
import uuid
from typing import Any

from google.protobuf.empty_pb2 import Empty
from google.protobuf.unknown_fields import UnknownFieldSet
from tf import iface, provider
from tf.gen import tfplugin_pb2 as protocol
from tf.utils import Diagnostics, _to_attribute_path, read_dynamic_value, to_dynamic_value

from fields import is_known
from write_only import Secret

# The numbers of `client_capabilities` in the request of ConfigureProvider, and of `write_only_attributes_allowed` in that field.
CAPABILITIES = 3
WRITE_ONLY_ALLOWED = 2


def unknown_field(message: Any, number: int) -> Any:
    return next((field.data for field in UnknownFieldSet(message) if field.field_number == number), None)


class Servicer(provider.ProviderServicer):
    # Terraform and OpenTofu before 1.11 demand that the state has each value of the configuration.
    _hides_secrets = False

    def GetProviderSchema(self, request: Any, context: Any) -> Any:
        response = super().GetProviderSchema(request, context)
        response.server_capabilities.plan_destroy = True
        return response

    def ConfigureProvider(self, request: Any, context: Any) -> Any:
        capabilities = Empty.FromString(unknown_field(request, CAPABILITIES) or b"")
        self._hides_secrets = bool(unknown_field(capabilities, WRITE_ONLY_ALLOWED))
        return super().ConfigureProvider(request, context)

    def UpgradeResourceState(self, request: Any, context: Any) -> Any:
        resource = self._resource(request)
        stored = json.loads(request.raw_state.json)
        state = {field.name: stored.get(field.name) for field in resource.FIELDS}
        for secret in self._secrets(resource):
            state = secret.upgraded(state)
        self.app.run.note_managed(resource.thing(state["name"]), state)
        return protocol.UpgradeResourceState.Response(upgraded_state=self._encoded(resource, state))

    def PlanResourceChange(self, request: Any, context: Any) -> Any:
        resource = self._resource(request)
        ctx = iface.PlanContext(Diagnostics(), request.type_name, changed_fields=set())
        current, planned, config = map(read_dynamic_value, (request.prior_state, request.proposed_new_state, request.config))
        response = protocol.PlanResourceChange.Response()
        # Terraform plans a replacement in two calls. The second one has no state, but it has the private data of the first one.
        caller, former = json.loads(request.prior_private) if current is None and request.prior_private else (uuid.uuid4().hex, None)
        for secret in self._secrets(resource) if planned else []:
            current = current and secret.restored(current, config)
            planned = secret.planned(planned, current, config)
        if planned is None:
            resource.plan_deletion(ctx, caller, current)
        elif current is None:
            planned = resource.plan_creation(ctx, caller, former, planned, config)
        else:
            planned = resource.plan_change(ctx, caller, current, planned, config)
            response.requires_replace.extend(_to_attribute_path([name]) for name in resource.replacing(current, planned))
            response.planned_private = json.dumps([caller, current["name"]]).encode()
        response.planned_state.CopyFrom(self._encoded(resource, planned))
        response.diagnostics.extend(ctx.diagnostics.to_pb())
        return response

    def ApplyResourceChange(self, request: Any, context: Any) -> Any:
        resource = self._resource(request)
        ctx = iface.UpdateContext(Diagnostics(), request.type_name)
        current, planned, config = map(read_dynamic_value, (request.prior_state, request.planned_state, request.config))
        for secret in self._secrets(resource) if planned else []:
            # With `ignore_changes`, the configuration of this call has a text that the plan has not seen.
            source = planned if current and is_known(planned[secret.digest.name]) else config
            current = current and secret.restored(current, source)
            planned = secret.applied(planned, source)
        if planned is None:
            state = resource.delete(ctx, current)
        elif current is None:
            state = resource.create(ctx, planned)
        else:
            state = resource.update(ctx, current, planned)
        self.app.run.delete_unused(ctx.diagnostics.add_warning)
        return protocol.ApplyResourceChange.Response(new_state=self._encoded(resource, state), diagnostics=ctx.diagnostics.to_pb())

    def _resource(self, request: Any) -> Any:
        return self.app.new_resource(self._get_res_cls(request.type_name))

    @staticmethod
    def _secrets(resource: Any) -> list[Secret]:
        return [field for field in resource.FIELDS if isinstance(field, Secret)]

    def _encoded(self, resource: Any, state: dict[str, Any] | None) -> Any:
        hidden = {secret.name: None for secret in self._secrets(resource) if self._hides_secrets}
        return to_dynamic_value(state and state | hidden)
