"""The hooks of schemathesis; see test-api.sh."""
import json

import schemathesis
from schemathesis.openapi.checks import RejectedPositiveData


def is_dry_run_of_several_changes(case):
    """The manual refuses that for two operations. A schema cannot tie the body to the query."""
    is_stepwise = case.method == "PATCH" and case.path in ("/v1/groups/{name}", "/v1/volumes/{name}")
    return is_stepwise and (case.query or {}).get("dryRun") == "true" and len(case.body) > 1


@schemathesis.hook
def filter_failure(context, failure, case, response):
    """A problem with `refusal` comes from the rules of the pool. No schema can know the pool's state, such as the tags that a rule has."""
    if isinstance(failure, RejectedPositiveData) and response.status_code == 400:
        return "refusal" not in json.loads(response.content) and not is_dry_run_of_several_changes(case)
    return True


@schemathesis.hook
def before_call(context, case, kwargs):
    """A change of the test's own account could end its token. Each later request would get 401, and prove nothing."""
    if case.path.startswith("/v1/accounts/{name}") and str((case.path_parameters or {}).get("name")).lower() == "admin":
        case.path_parameters["name"] = "demo"
