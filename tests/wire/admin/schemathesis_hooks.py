"""For schemathesis, in openapi_test.py."""
import schemathesis


@schemathesis.hook
def before_call(_context, case, _options):
    """No sink or bridge may dial a random address. Their dry runs have the same type of answer."""
    if case.path.startswith(("/api/sink-", "/api/bridge-")) and isinstance(case.body, dict):
        if case.body.keys() & {"url", "addresses"}:
            case.body["dry_run"] = True
