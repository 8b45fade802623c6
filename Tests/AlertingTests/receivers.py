"""receivers.py FOLDER [ADDRESS]: mail servers (aiosmtpd), a webhook and an issuer of tokens on free ports, by default of loopback.

The first line of the output has the ports. Each message is a line of FOLDER/received before its sender gets an answer. The program ends
with its standard input.
"""
import asyncio
import email
import email.policy
import glob
import hmac
import http.server
import json
import logging
import os
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
import uuid

from aiosmtpd.smtp import SMTP, AuthResult

folder = sys.argv[1]
address = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
PASSWORD = 'se"c\\ret pa:ss'
TOKEN = "eyJ0" + "token-_." * 300
logging.disable(logging.CRITICAL)


def record(**message):
    """Also records the arguments of all runs of curl, as each user of the computer sees them."""
    arguments = ""
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            with open(path, errors="replace") as file:
                line = file.read()
        except OSError:
            continue
        arguments += line if line.startswith("/usr/bin/curl") else ""
    with open(f"{folder}/received", "a") as file:
        print(json.dumps({**message, "arguments": arguments, "at": time.monotonic()}), file=file)


class Mailbox:
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("nobody@"):
            return "550 5.1.1 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        record(
            channel="mail", subject=mail["Subject"], headers=mail.keys(), to=envelope.rcpt_tos, text=" ".join(mail.get_content().split()),
            isEncrypted=server.transport.get_extra_info("ssl_object") is not None, isLoggedIn=bool(session.authenticated))
        return "250 OK"


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = 500 if os.path.exists(f"{folder}/broken") else 302 if "moved" in self.path else 200
        if status == 200:
            record(channel="webhook", subject=self.path, text=body["text"], alerts=[f"{a['status']} {a['code']}" for a in body["alerts"]],
                   titles=[alert["title"] for alert in body["alerts"]])
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *arguments):
        pass


class Issuer(Webhook):
    """The token endpoint of Entra ID for client credentials."""

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        wanted = {"grant_type": "client_credentials", "client_id": "app-1", "client_secret": PASSWORD}
        if self.path != "/tenant/oauth2/v2.0/token":
            status, body = 404, "<html>"
        elif form == {**wanted, "scope": "https://outlook.office365.com/.default"}:
            record(channel="token", subject=self.path, text="")
            status, body = 200, json.dumps({"token_type": "Bearer", "expires_in": 3599, "access_token": TOKEN})
        else:
            description = f"AADSTS7000215: Invalid client secret {form['client_secret']}.\r\nTrace ID: {uuid.uuid4()}\r\nTimestamp: now"
            status, body = 401, json.dumps({"error": "invalid_client", "error_description": description})
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


class Strict(Mailbox):
    """Wants a full name or an address in EHLO, and offers these methods of login."""

    def __init__(self, methods):
        self.methods = methods

    async def handle_EHLO(self, server, session, envelope, name, lines):
        if "." not in name and not name.startswith("[IPv6:"):
            return ["504 5.5.2 Helo command rejected: need fully-qualified hostname"]
        session.host_name = name
        return [f"250-AUTH {self.methods}" if line.startswith("250-AUTH") else line for line in lines]

    async def auth_CRAM__MD5(self, server, words):
        answer = await server.challenge_auth(b"<1@mail>")
        return AuthResult(success=answer.split()[-1].decode() == hmac.new(PASSWORD.encode(), b"<1@mail>", "md5").hexdigest(), handled=False)

    async def auth_XOAUTH2(self, server, words):
        answer = await server.challenge_auth("")
        refusal = f"535 5.7.3 Authentication unsuccessful [{uuid.uuid4()}.prod.outlook.com]"
        isRight = answer.decode() == f"user=ovm@example.org\1auth=Bearer {TOKEN}\1\1"
        return AuthResult(success=isRight, handled=False, message=None if isRight else refusal)


class LongLines(SMTP):
    """An answer in a login can have 12288 bytes (RFC 4954)."""

    line_length_limit = 12_288


def check(server, session, envelope, mechanism, login):
    isRight = login.login in (b"ovm", b"ovm@example.org", b"CLINIC\\ovm") and login.password == PASSWORD.encode()
    if not isRight:
        with open(f"{folder}/wrong-passwords", "a") as file:
            file.write("x")
    return AuthResult(success=isRight, handled=False)


def refuse_password(*arguments):
    return AuthResult(success=False, handled=False, message="535 5.7.139 Authentication unsuccessful, basic authentication is disabled.")


async def main():
    subprocess.run(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 "
        "-keyout key.pem -out certificate.pem".split(), cwd=folder, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{folder}/certificate.pem", f"{folder}/key.pem")
    loop = asyncio.get_running_loop()
    ports = {}
    for name, outer, options in [
        ("plain", None, {"authenticator": check, "auth_require_tls": False}),
        ("starttls", None, {"authenticator": check, "tls_context": tls}),
        ("smtps", tls, {"authenticator": check, "auth_require_tls": False}),
    ]:
        server = await loop.create_server(lambda options=options: SMTP(Mailbox(), hostname="mail", **options), address, 0, ssl=outer)
        ports[name] = server.sockets[0].getsockname()[1]
    for name, methods, authenticator in [
        ("exchange", "GSSAPI NTLM LOGIN", check), ("cram", "GSSAPI CRAM-MD5", check), ("kerberos", "GSSAPI", check),
        ("microsoft365", "LOGIN XOAUTH2", refuse_password),
    ]:
        options = {"handler": Strict(methods), "authenticator": authenticator, "tls_context": tls, "auth_required": True}
        server = await loop.create_server(lambda options=options: LongLines(hostname="mail", **options), address, 0)
        ports[name] = server.sockets[0].getsockname()[1]
    issuer = http.server.ThreadingHTTPServer((address, 0), Issuer)
    issuer.socket = tls.wrap_socket(issuer.socket, server_side=True)
    ports["issuer"] = issuer.server_port
    threading.Thread(target=issuer.serve_forever, daemon=True).start()
    web = http.server.ThreadingHTTPServer((address, 0), Webhook)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    silent, closed = socket.create_server((address, 0)), socket.socket()
    closed.bind((address, 0))
    ports.update(http=web.server_port, silent=silent.getsockname()[1], closed=closed.getsockname()[1])
    print(json.dumps(ports), flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
