"""A browser's session uploads a file through a server that does not receive it."""
import hashlib, json, random
from urllib.parse import urlsplit

from conftest import eventually


def test_an_upload_works_through_another_server(pool, playwright):
    content = (bytes(32_768) + b"\1CD001" + bytes(2_042) + random.Random(1).randbytes(3_500_000))[:3_500_000]
    client = playwright.request.new_context(ignore_https_errors=True)
    assert client.post(f"{pool.address}v1/session", data={"name": pool.name, "password": pool.password}).ok
    volume = client.post(f"{pool.address}v1/volumes", data={"name": "passed", "kind": "iso", "upload": {"bytes": len(content)}}).json()
    place = urlsplit(volume["uploadTo"])
    # A cookie belongs to a host, whatever the port is. So the session is valid on all servers of this pool.
    other = next(server["query"] for server in pool.servers.values() if server["query"] != place.netloc)
    address = f"https://{other}{place.path}"

    def send(start, end):
        headers = {"Content-Type": "application/offset+octet-stream", "Upload-Offset": str(start)}
        return client.patch(address, data=content[start:end], headers=headers, max_redirects=0)

    try:
        first, wrong, state = send(0, 2_500_000), send(5, 10), client.head(address, max_redirects=0)
        program = client.head(address, headers={"Authorization": f"Bearer {json.loads(pool.file.read_text())['token']}"}, max_redirects=0)
        rest = send(2_500_000, None)

        assert [answer.status for answer in (first, wrong, state, program, rest)] == [204, 409, 200, 307, 204]
        assert [answer.headers["upload-offset"] for answer in (first, state, rest)] == ["2500000", "2500000", "3500000"]
        eventually(lambda: client.get(f"{pool.address}v1/volumes/passed").json()["status"] == "ready")
        assert client.get(f"{pool.address}v1/volumes/passed").json()["sha256"] == hashlib.sha256(content).hexdigest()
    finally:
        client.delete(f"{pool.address}v1/volumes/passed")
        client.dispose()
