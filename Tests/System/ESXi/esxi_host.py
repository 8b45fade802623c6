"""govmomi's simulator behind a proxy that adds what real ESXi does: files need a session, disks are locked, and it can be busy."""
import hashlib
import http.client
import http.server
import os
import re
import ssl
import subprocess
import threading
import time
from pathlib import Path

PASSWORD = 'Zq7secret<&"\\ä'
MIB = 1 << 20


class Proxy(http.server.BaseHTTPRequestHandler):
    def relay(self):
        host = self.server.host
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        method = re.search(rb"Body><(\w+)", body)
        host.requests.append(method[1].decode() if method else self.command)
        if self.path.startswith("/folder") and "vmware_soap_session" not in self.headers.get("Cookie", ""):
            return self.send_error(401)
        fault = None
        if "-flat.vmdk" in self.path:
            if any(f"/{name}/" in self.path for name in host.running):
                return self.send_error(500)
            start, end = map(int, re.findall(r"\d+", self.headers.get("Range", "0-0")))
            # Shorter reads look at the headers of a disk.
            if end - start > MIB // 2:
                host.reads.append(start)
                fault = host.on_read(start)
        if fault == "busy":
            return self.send_error(503)
        answer, data = host.ask(self.command, self.path, body, dict(self.headers))
        self.send_response(answer.status)
        for name, value in answer.getheaders():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        if not answer.getheader("Content-Length"):
            self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data[: len(data) // 2] if fault == "cut" else data)

    do_GET = do_HEAD = do_POST = relay

    def log_message(self, *_):
        pass


class Host:
    def __init__(self, folder):
        self.process = subprocess.Popen([os.environ["ESXI_SIMULATOR"]], env={"TMPDIR": str(folder), "PASSWORD": PASSWORD},
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.inner = self.process.stdout.readline().strip()
        self.stores = sorted(Path(folder).glob("govcsim-*"))
        self.requests, self.reads, self.running = [], [], set()
        self.on_read = lambda start: None
        key, certificate = folder / "key.pem", folder / "certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=esx1", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        self.fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate.read_text())).digest().hex(":").upper()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
        self.proxy.socket = context.wrap_socket(self.proxy.socket, server_side=True)
        self.proxy.host = self
        self.address = f"127.0.0.1:{self.proxy.server_port}"
        threading.Thread(target=self.proxy.serve_forever, daemon=True).start()

    def ask(self, method, path, body, headers):
        link = http.client.HTTPSConnection(self.inner, context=ssl._create_unverified_context())
        link.request(method, path, body, headers)
        answer = link.getresponse()
        return answer, answer.read()

    def call(self, method, kind, target, content="", cookie=""):
        text = f'<{method} xmlns="urn:vim25"><_this type="{kind}">{target}</_this>{content}</{method}>'
        text = f'<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>{text}</s:Body></s:Envelope>'
        answer, data = self.ask("POST", "/sdk", text.encode(), {"Cookie": cookie})
        assert answer.status == 200, data
        return answer, data.decode()

    def power_on(self, number):
        answer, _ = self.call("Login", "SessionManager", "ha-sessionmgr", f"<userName>root</userName><password><![CDATA[{PASSWORD}]]></password>")
        cookie = answer.getheader("Set-Cookie")
        _, found = self.call("FindByInventoryPath", "SearchIndex", "ha-searchindex", f"<inventoryPath>ha-datacenter/vm/ha-host_VM{number}</inventoryPath>", cookie)
        machine = re.search(r"vm-\d+", found)[0]
        self.call("PowerOnVM_Task", "VirtualMachine", machine, cookie=cookie)
        question = f"""<specSet><propSet><type>VirtualMachine</type><pathSet>runtime.powerState</pathSet></propSet>
            <objectSet><obj type="VirtualMachine">{machine}</obj></objectSet></specSet>"""
        while "poweredOn" not in self.call("RetrieveProperties", "PropertyCollector", "ha-property-collector", question, cookie)[1]:
            time.sleep(0.05)
        self.running.add(f"ha-host_VM{number}")

    def fill(self, number, name, extra="", kind="VMFS"):
        """Gives a machine a disk on each datastore, both with the same name. Returns their data files."""
        own = f"ha-host_VM{number}"
        files = [store / own / "my disk-flat.vmdk" for store in self.stores]
        for file in files:
            file.parent.mkdir(exist_ok=True)
            file.with_name("my disk.vmdk").write_text(
                f'# Disk DescriptorFile\nversion=1\nCID={os.urandom(4).hex()}\nparentCID=ffffffff\ncreateType="vmfs"\n{extra}\n'
                f'RW {48 * MIB // 512} {kind} "{file.name}"\n')
            with file.open("wb") as disk:
                for place in (4096, 20 * MIB, 47 * MIB):
                    disk.seek(place)
                    disk.write(os.urandom(MIB))
        (self.stores[0] / own / f"{own}.vmx").write_text(
            f'displayName = "{name}"\nmemSize = "256"\nscsi0.present = "TRUE"\nscsi0:0.present = "TRUE"\nscsi0:0.fileName = "my disk.vmdk"\n'
            f'scsi0:1.present = "TRUE"\nscsi0:1.fileName = "/vmfs/volumes/{self.stores[1].name}/{own}/my disk.vmdk"\n')
        return files

    def close(self):
        self.proxy.shutdown()
        self.process.communicate()
