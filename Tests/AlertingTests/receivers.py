"""receivers.py FOLDER [ADDRESS]: mail servers (aiosmtpd) and a webhook on free ports, by default of the loopback address.

The first line of the output has the ports. Each message is a line of FOLDER/received before its sender gets an answer. The program ends
with its standard input.
"""
import asyncio
import email
import email.policy
import glob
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

from aiosmtpd.smtp import SMTP, AuthResult

folder = sys.argv[1]
address = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
PASSWORD = 'se"c\\ret pa:ss'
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


def check(server, session, envelope, mechanism, login):
    return AuthResult(success=(login.login, login.password) == (b"ovm", PASSWORD.encode()), handled=False)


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
    web = http.server.ThreadingHTTPServer((address, 0), Webhook)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    silent, closed = socket.create_server((address, 0)), socket.socket()
    closed.bind((address, 0))
    ports.update(http=web.server_port, silent=silent.getsockname()[1], closed=closed.getsockname()[1])
    print(json.dumps(ports), flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
