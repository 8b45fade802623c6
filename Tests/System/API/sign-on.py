#!/usr/bin/env python3
"""sign-on.py OVM GLEWLWYD: people log in to a pool with a real provider of OpenID Connect, in a browser and with `ovm login --sso`.

GLEWLWYD is the folder of install-glewlwyd.sh. Everything runs on the loopback interface and ends with this script."""

import contextlib
import gzip
import http.cookiejar
import json
import os
import re
import secrets
import socket
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request

PATIENCE = 60
PASSWORD = secrets.token_urlsafe(12)


class Browser(urllib.request.HTTPRedirectHandler):
    """Keeps cookies, and shows redirects instead of following them."""

    def __init__(self, authority=None):
        trust = ssl.create_default_context(cafile=authority)
        cookies = urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        self.opener = urllib.request.build_opener(self, cookies, urllib.request.HTTPSHandler(context=trust))

    def redirect_request(self, *_):
        return None

    def ask(self, method, address, document=None):
        """Returns the status, the address of a redirect, and the text."""
        body = None if document is None else json.dumps(document).encode()
        request = urllib.request.Request(address, method=method, data=body, headers={"Content-Type": "application/json"})
        try:
            answer = self.opener.open(request, timeout=PATIENCE)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            return answer.status, answer.headers.get("Location", ""), answer.read().decode()


def expect(condition, *facts):
    if not condition:
        raise SystemExit("Failed: " + " ".join(map(str, facts)))


class Provider:
    """Glewlwyd with the client `ovm`."""

    def __init__(self, root, folder):
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = free.getsockname()[1]
        self.api = f"http://127.0.0.1:{port}/api"
        self.issuer = self.api + "/oidc"
        self.log = folder + "/glewlwyd.log"
        self.prepare(root, folder, port)
        libraries = {**os.environ, "LD_LIBRARY_PATH": root + "/usr/lib/x86_64-linux-gnu"}
        self.process = subprocess.Popen([root + "/usr/bin/glewlwyd", f"--config-file={folder}/glewlwyd.conf"], env=libraries)
        self.admin = Browser()

    def prepare(self, root, folder, port):
        with contextlib.closing(sqlite3.connect(folder + "/glewlwyd.db")) as database:
            with gzip.open(root + "/usr/share/doc/glewlwyd/database/init.sqlite3.sql.gz", "rt") as text:
                database.executescript(text.read())
            # People have groups, as in a directory.
            database.execute(
                """UPDATE g_user_module_instance SET gumi_parameters = json_set(gumi_parameters, '$."data-format".groups',
                json('{"multiple": true, "read": true, "write": true}'))""")
            database.commit()
        lines = [f'{name}_module_path="{root}/usr/lib/glewlwyd/{name}"' for name in ("user", "user_middleware", "client", "plugin")]
        lines.append(f'user_auth_scheme_module_path="{root}/usr/lib/glewlwyd/scheme"')
        with open(folder + "/glewlwyd.conf", "w") as file:
            file.write(f"""port={port}
bind_address="127.0.0.1"
external_url="http://127.0.0.1:{port}"
api_prefix="api"
login_url="login.html"
log_mode="file"
log_level="INFO"
log_file="{self.log}"
cookie_domain="127.0.0.1"
cookie_secure=0
session_expiration=3600
session_key="GLEWLWYD2_SESSION_ID"
admin_scope="g_admin"
profile_scope="g_profile"
hash_algorithm="SHA512"
database={{type="sqlite3"; path="{folder}/glewlwyd.db";}};
""" + "\n".join(lines) + "\n")

    def set(self, method, path, document):
        status, _, text = self.admin.ask(method, self.api + path, document)
        expect(status == 200, "Glewlwyd answered", status, text, "at", path)

    def configure(self, secret, callback):
        end = time.monotonic() + PATIENCE
        while True:
            try:
                # The administrator of the package's example data.
                self.set("POST", "/auth", {"username": "admin", "password": "password"})
                break
            except urllib.error.URLError:
                expect(self.process.poll() is None and time.monotonic() < end, "Glewlwyd does not answer")
                time.sleep(0.05)
        key = subprocess.run(["openssl", "genrsa", "2048"], capture_output=True, text=True, check=True).stdout
        public = subprocess.run(["openssl", "rsa", "-pubout"], input=key, capture_output=True, text=True, check=True).stdout
        claims = [{"name": "groups", "user-property": "groups", "type": "string", "mandatory": True},
                  {"name": "preferred_username", "user-property": "username", "type": "string", "mandatory": True}]
        self.set("POST", "/scope/", {"name": "profile", "display_name": "profile", "password_required": False})
        self.set("POST", "/mod/plugin/", {"module": "oidc", "name": "oidc", "display_name": "oidc", "enabled": True, "parameters": {
            "iss": self.issuer, "jwt-type": "rsa", "jwt-key-size": "256", "key": key, "cert": public, "jwks-show": True, "claims": claims,
            "code-duration": 600, "refresh-token-duration": 600, "access-token-duration": 600, "auth-type-code-enabled": True,
            "auth-type-device-enabled": True, "auth-type-refresh-enabled": True, "pkce-allowed": True, "pkce-required": True,
            "device-authorization-interval": 1}})
        self.set("POST", "/client/", {"client_id": "ovm", "name": "ovm", "confidential": True, "enabled": True, "client_secret": secret,
                                      "token_endpoint_auth_method": ["client_secret_basic"], "redirect_uri": [callback],
                                      "authorization_type": ["code", "device_authorization"], "scope": []})

    def person(self, name, groups):
        """Makes a person, and returns the browser in which that person has logged in at the provider."""
        self.set("POST", "/user/", {"username": name, "name": name, "password": PASSWORD, "enabled": True, "groups": groups,
                                    "scope": ["openid", "profile"]})
        browser = Browser()
        for method, path, document in [("POST", "/auth", {"username": name, "password": PASSWORD}),
                                       ("PUT", "/auth/grant/ovm", {"scope": "openid profile"})]:
            status, _, text = browser.ask(method, self.api + path, document)
            expect(status == 200, "Glewlwyd answered", status, text, "at", path)
        return browser


def log_in_with_browser(pool, authority, person):
    """Returns the status of the last answer, its text, and the browser."""
    browser = Browser(authority)
    status, address, text = browser.ask("GET", pool + "/v1/sso/login?to=/v1/session")
    expect(status == 303, "The pool answered", status, text)
    # Glewlwyd's page adds this word when the person has agreed.
    status, answer, text = person.ask("GET", address + "&g_continue")
    expect(status == 302 and answer.startswith(pool) and "code=" in answer, "The provider answered", status, answer, text)
    status, target, text = browser.ask("GET", answer)
    return status, browser.ask("GET", pool + target)[2] if status == 303 else text, browser


def log_in_with_program(ovm, file, person):
    program = subprocess.Popen([ovm, "login", "--sso", "--pool", file], stderr=subprocess.PIPE, text=True)
    words = ""
    for line in program.stderr:
        words += line
        address = re.search(r"https?://\S+", line)
        if address:
            status, target, text = person.ask("GET", address.group() + "&g_continue")
            expect(status == 302 and "deviceComplete" in target, "The provider answered", status, target, text)
    expect(program.wait(PATIENCE) == 0, "ovm login --sso:", words)
    return words


def run(ovm, root, folder):
    pool_folder = folder + "/pool"
    story = subprocess.run([ovm, "pool", "demo", "--small", "--servers", "1", "--detach", "--dir", pool_folder], capture_output=True, text=True)
    expect(story.returncode == 0, story.stdout, story.stderr)
    with open(pool_folder + "/pool.json") as file:
        pool = "https://" + json.load(file)["servers"][0]["query"]
    authority = pool_folder + "/alpha/certificates/authority.pem"
    provider = Provider(root, folder)
    try:
        secret = secrets.token_urlsafe(12)
        provider.configure(secret, pool + "/v1/sso/callback")
        settings = {"issuer": provider.issuer, "clientID": "ovm", "clientSecret": secret, "createsAccounts": True,
                    "roles": {"xen-admins": "manager"}}
        with open(os.open(pool_folder + "/alpha/sso.json", os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            json.dump(settings, file)

        anna, bert = provider.person("anna", ["staff", "xen-admins"]), provider.person("bert", ["staff"])
        status, text, browser = log_in_with_browser(pool, authority, anna)
        expect(status == 303 and json.loads(text).get("account", {}).get("role") == "manager", "The browser of anna got", status, text)
        print("ok: a browser logs in with the code flow and PKCE, and the directory decides about the role")
        status, text, _ = log_in_with_browser(pool, authority, bert)
        expect(status == 403 and "group" in text, "The browser of bert got", status, text)
        print("ok: a person without a role in the directory is refused:", json.loads(text)["detail"])
        words = log_in_with_program(ovm, pool_folder + "/pool.json", anna)
        expect("logged in as anna (manager)" in words, words)
        print("ok: `ovm login --sso` logs in with the device flow")
    except BaseException:
        with open(provider.log) as file:
            print("The last lines of Glewlwyd:", *file.readlines()[-20:], sep="\n", file=sys.stderr)
        with open(pool_folder + "/alpha/agent.log") as file:
            print("The last lines of the agent:", *file.readlines()[-20:], sep="\n", file=sys.stderr)
        raise
    finally:
        provider.process.terminate()
        provider.process.wait()


def main():
    ovm, root = map(os.path.abspath, sys.argv[1:])
    with tempfile.TemporaryDirectory(prefix="ovm-sso-") as folder:
        try:
            run(ovm, root, folder)
        finally:
            subprocess.run([ovm, "pool", "demo", "--dir", folder + "/pool", "--stop"], capture_output=True)


if __name__ == "__main__":
    main()
