"""The steps of features.py, by subject. Each subject leaves the pool as it has found it, except those at the end of ONCE.

`site.time` runs a command and stores its time, and `site.run` only runs it. A request of `site.pool.ask` gives its operation a time.
"""
import base64
import contextlib
import copy
import hmac
import http.server
import json
import os
import shutil
import signal
import threading
import time
import urllib.parse
from pathlib import Path

import bench
from servers import run, wait

PASSWORD = "a password for a benchmark"
# The commands and operations that have no time here, by the reason.
REASONS = {
    "It runs until somebody ends it.": ["ovm agent run", "ovm lease-holder", "ovm simulated-host", "ovm event watch", "ovm vm vnc"],
    "It needs a server whose agent does not run, or that has lost its pool.": [
        "ovm pool recover", "ovm agent set-address", "ovm agent stop-guests", "ovm agent thaw"],
    "It waits for a person with an authenticator app.": ["ovm account second-factor set"],
    "It makes a pool of its own. failover.sh runs it.": ["ovm pool demo"],
    "It needs a replica of the storage.": ["ovm storage accept", "POST /v1/repositories/{name}/accept"],
    "It needs a server of NFS, SMB, iSCSI or Ceph.": ["POST /v1/storage/trial"],
    "Only servers send it to each other, within a self-test.": ["POST /v1/pool/self-tests/steps"],
    "It opens a display like `GET /v1/vms/{name}/display`, which has a time.": ["GET /v1/vms/{name}/thumbnail"],
    "It needs an ESXi host, which decides its time.": ["POST /v1/esxi/certificate", "POST /v1/esxi/copies", "POST /v1/esxi/machines"],
    "It needs an identity provider, which decides its time.": [
        "GET /v1/sso/callback", "GET /v1/sso/login", "POST /v1/sso/device", "POST /v1/sso/device/result"],
}


def prepare(site):
    """Fills the pool, and makes the machine `subject` and the files of the steps."""
    pool = site.pool
    count = max(2, site.machines // 50)
    # The simulated migration of these large machines would be most of an evacuation.
    site.run("vm stop erp-db01 build-agent-3 edge-router win2003 --force --yes")
    bench.send_all(pool, [("POST", "/v1/vms", {"configuration": f"name = 'running{number}'\nmemory = 64\n", "start": True})
                          for number in range(count // 2)])
    bench.fill(pool, site.machines)
    bench.fill_others(pool, count)
    bench.send_all(pool, [("POST", "/v1/volumes", {"name": f"disk{number}", "sizeMiB": 1}) for number in range(count)])

    (site.folder / "files").mkdir()
    (site.folder / "files/data").write_text(os.urandom(site.mebibytes << 18).hex())
    run("mke2fs", "-q", "-t", "ext4", "-d", f"{site.folder}/files", f"{site.folder}/disk.img", f"{site.mebibytes}M")
    run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", f"{site.folder}/disk.img", f"{site.folder}/disk.qcow2")
    comments = "# A comment that is as long as a usual line of settings.\n" * min(1000, site.machines // 5)
    (site.folder / "subject.cfg").write_text(f"name = 'subject'\ntype = 'hvm'\nmemory = 64\nvif = ['bridge=xenbr0']\n{comments}")
    site.run("disk import disk.qcow2 --name system")
    site.run("vm create --file subject.cfg --autostart off")
    site.run("vm disk attach subject system")
    site.run("vm disk attach subject 'vdev=hdc, devtype=cdrom, target='")
    bench.send_all(pool, [("PUT", f"/v1/vms/subject/tags/key{number}", "value") for number in range(count)])

    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{site.folder}/ssh")
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "3", "-subj", "/CN=a.example",
        "-addext", "subjectAltName=DNS:a.example", "-keyout", f"{site.folder}/key.pem", "-out", f"{site.folder}/chain.pem")
    wait("the machines to start", lambda: pool.ask("GET", "/v1/pool")["machines"]["byStatus"]["Running"] == count // 2 + 1)


def each(site, *lines):
    """A line that begins with a slash is a path of the API that no command reads."""
    for line in lines:
        if line.startswith("/"):
            site.operations.text(site.pool.servers[0]["query"], line)
        else:
            site.time(line)


def newest(site, line):
    return site.run(f"{line} -o name").split()[-1]


def new_folder(site, name):
    folder = site.folder / f"{name}{site.turn}"
    folder.mkdir()
    return folder


def await_repository(site, name):
    wait("the repository", lambda: len(site.pool.ask("GET", f"/v1/repositories/{name}")["servers"]) == len(site.pool.servers))


def overview(site):
    index = site.pool.ask("GET", "/v1/pool")["meta"]["index"]
    each(site, "pool status", "pool master", "pool metrics", "pool settings", "pool set --balance-threshold 30", "pool capacity",
         "pool balance", "pool balance --apply", "pool show", f"pool show --at {index - 10}", f"pool diff {index - 10}..{index}",
         "pool authority show", "pool authority show --browser", "pool secrets ls", "pool reboot --dry-run", "pool update --dry-run",
         "server ls", "server show alpha", "server top --once", "server usage alpha", "server devices alpha",
         "server rename bravo renamed", "server rename renamed bravo", "server maintenance on alpha --evacuate --dry-run",
         "vm ls", "vm ls -o json", "vm ls --status running", "vm top --once", "vm usage web01", "vm diagnose web01", "task ls",
         "event ls", "event ls --text subject", "/healthz", "/readyz", "/openapi.json")
    # Status 1 says that a machine would stay off.
    site.time("pool rehearse --power-off alpha", statuses=(0, 1))


def without_pool(site):
    each(site, "vm config check subject.cfg", "vm config convert subject.cfg", "manual", "simulate --seed 1 --seconds 2",
         f"pool bootstrap --name new --server-name new --address 127.0.0.1:1 --query 127.0.0.1:2 --data {site.folder}/new{site.turn}"
         " --hypervisor simulated --no-start")
    # This computer is no Xen server, so some checks fail.
    site.time(f"doctor --data {site.pool.servers[0]['data']}", statuses=(0, 1))


def settings_of_machines(site):
    site.time("vm edit subject", EDITOR=f"sed -i '$a# round {site.turn}'")
    each(site, "vm create new --memory 64M", "vm rename new renamed", "vm delete renamed", "vm show subject", "vm explain subject",
         "vm explain --file subject.cfg", f"vm set subject --description round{site.turn}", "vm set subject --owner admin",
         "vm lock subject", "vm unlock subject",
         "vm tag set subject stage test", "vm tag show subject stage", "vm tag ls subject", "vm tag delete subject stage",
         "vm nic attach subject shop", "vm nic set subject 1 --ip 10.0.20.60", "vm firewall subject --allow tcp:443",
         "vm firewall subject --clear", "vm nic detach subject 1",
         "vm cloud-init set subject --ssh-key ssh.pub", "vm cloud-init show subject", "vm cloud-init delete subject")


def life_of_machines(site):
    each(site, "vm start subject", "vm pause subject", "vm unpause subject", "vm console subject --log", "vm migrate subject --dry-run",
         "vm migrate subject", "vm suspend subject", "vm resume subject", "vm reboot subject")
    task = newest(site, "task ls")
    each(site, f"task show {task}", f"task watch {task}")
    site.time("vm stop subject")
    site.run("""vm create --file /dev/stdin""", text="name = 'broken'\nmemory = 64\ndisk = ['/nowhere/disk.img,raw,xvda,w']\n")
    site.run("vm start broken", statuses=(1,))
    site.time("vm reset-status broken")
    site.run("vm delete broken")


def disks(site):
    site.time(f"storage create {new_folder(site, 'storage')} --name new")
    await_repository(site, "new")
    each(site, "storage rename new other", "storage set other --overcommit 400", "storage ls", "storage show main", "storage check main",
         "storage adopt main --dry-run", "storage scan",
         "disk create empty --size 16M --repository other", "disk resize empty --size 32M", "disk rename empty data",
         "vm disk attach subject data", "vm disk detach subject data", "disk show data", "disk ls", "disk delete data",
         "disk ls --deleted", "disk restore data", "disk clone system copy --repository main", "disk move copy --to other",
         "disk import disk.qcow2 --name imported --repository other",
         "iso upload disk.img --format raw --name cd --repository other", "iso ls", "iso show cd", "iso approve cd",
         "vm cd insert subject cd", "vm cd eject subject", "iso delete cd")
    # No byte of this upload arrives, so its task waits.
    site.pool.ask("POST", "/v1/volumes", {"name": f"late{site.turn}", "kind": "iso", "repository": "main", "upload": {"bytes": 4096}})
    address = urllib.parse.urlsplit(wait("an upload", lambda: site.pool.ask("GET", f"/v1/volumes/late{site.turn}").get("uploadTo")))
    site.operations.text(address.netloc, address.path)
    site.time(f"task cancel {newest(site, 'task ls')}")
    site.run("disk delete data copy imported")
    wait("the deletions", lambda: site.pool.ask("GET", "/v1/repositories/other")["volumeCount"] == 0)
    each(site, "storage empty-bin other", "storage delete other")


def copies_of_machines(site):
    folder = new_folder(site, "exports")
    each(site, "vm clone subject clone", "snapshot create subject first", "snapshot ls", "snapshot show subject first",
         "/v1/vms/subject/snapshots/first",
         "snapshot set subject first --expires 30d", "snapshot rollback subject first", "snapshot clone subject first former",
         "snapshot delete subject first", "template create subject --name base", "template ls", "template show base",
         "template set base --description text", "template approve base", "vm create child --template base", "template delete base",
         f"vm export subject --to {folder}/subject.ova", f"vm import {folder}/subject.ova --name imported --new-identity",
         f"template import {folder}/subject.ova --name base")
    site.run("template delete base")
    site.run("vm delete clone former child imported --disks --yes")
    site.run("vm export subject --format qcow2 --no-download")
    export = next(volume["name"] for volume in site.document("disk ls --all")["volumes"] if volume["kind"] == "export")
    site.time(f"disk download {export} --to {folder}")
    site.run(f"disk delete {export}")
    shutil.rmtree(folder)


def networks_and_rules(site):
    each(site, "network create new --vlan 30 --on xenbr0 --range 10.0.30.50-250/24", "network ls", "network show shop",
         "network set new --dns 10.0.30.2", "network firewall new --allow tcp:22", "network delete new",
         "device create key --usb alpha:1-2", "device ls", "device show key", "/v1/devices/key", "device set key --allow-root",
         "device delete key", "rule create apart --anti-affinity --vm subject,web01", "rule ls", "rule show apart", "/v1/rules/apart",
         "rule set apart --soft", "rule delete apart",
         "alert threshold set busy --figure cpu-percent --above 90", "alert threshold ls", "alert threshold show busy",
         "alert threshold delete busy")


def code(secret):
    """The code of an authenticator app (RFC 6238)."""
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8), "sha1")
    return f"{(int.from_bytes(digest[digest[-1] & 15:][:4]) & 0x7FFFFFFF) % 1_000_000:06}"


def accounts(site):
    file = site.folder / f"anna{site.turn}.json"
    each(site, "group create team", "group ls", "group show team", "group set team --memory 8G",
         f"account create anna --role user --group team --pool-file {file}", "account ls", "account show anna",
         "account set anna --expires 90d", "account lock anna", "account unlock anna", "account token create anna --label script",
         "account token ls anna", "account ssh-key create ssh.pub --account anna", "account ssh-key ls --account anna",
         "account ssh-key show 1 --account anna", "account ssh-key delete 1 --account anna", "pool token create", "pool token ls")
    anna = copy.copy(site.pool)
    anna.token = json.loads(file.read_text())["token"]
    own = newest(site, "account token ls anna")
    joining = newest(site, "pool token ls")
    each(site, f"account token show {own} --account anna", f"account token delete {own} --account anna", f"pool token show {joining}",
         f"/v1/tokens/{joining}", f"pool token delete {joining}")
    site.time("account password anna", text=f"{PASSWORD}\n")
    site.time("login --name anna", text=f"{PASSWORD}\n", OVM_POOL=str(file))
    each(site, f"vm ls --pool {file}", f"logout --pool {file}")
    secret = base64.b32encode(os.urandom(20)).decode()
    anna.ask("PUT", "/v1/accounts/anna/second-factor", {"password": PASSWORD, "secret": secret, "code": code(secret)})
    each(site, "account second-factor delete anna", "account rotate-token anna")
    site.run("disk create given --size 1M")
    site.time("disk set given --group team")
    site.run("disk delete given")
    each(site, "account delete anna", "group delete team")


def screens(site):
    # The other subjects need no Playwright.
    import feature_screens
    feature_screens.visit(site)


def backups(site):
    target = new_folder(site, "target")
    each(site, f"backup target create vault {target} --sheet sheet.txt", "backup run subject --to vault")
    backup = newest(site, "backup ls")
    volume = site.run(f"backup files {backup} -o name").split()[0].strip("/")
    each(site, "backup ls", f"backup show {backup}", "backup status", f"backup files {backup} /{volume}",
         f"backup download {backup} /{volume}/data --to restored-data", f"backup restore {backup} --as restored",
         f"backup attach {backup} restored", "backup test subject", "backup tests", "backup run --disk disk0 --to vault",
         "backup plan create nightly --vm subject --at 02:00 --to vault --off", "backup plan ls", "backup plan show nightly",
         "/v1/backup-plans/nightly", "backup plan set nightly --at 03:00", "backup plan run nightly", "backup plan delete nightly",
         "backup target ls", "backup target show vault", "backup target set vault --bandwidth 0", "backup target check vault")
    with site.new_pool() as file:
        site.run(f"backup target create vault {target} --key-file sheet.txt --read-only", OVM_POOL=file)
        site.time("pool restore --from vault", OVM_POOL=file)
    each(site, "backup target rekey vault --sheet new-sheet.txt", f"backup delete {backup}", "backup target delete vault --yes")
    site.run("vm delete restored --disks")


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def alerts(site):
    """A certificate that ends soon opens an alert."""
    each(site, "pool certificate set chain.pem key.pem", "pool certificate show")
    with http.server.HTTPServer(("127.0.0.1", 0), Webhook) as webhook:
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        site.time("alert set --webhook", text=f"http://127.0.0.1:{webhook.server_port}/\n")
        each(site, "alert settings", "alert test", "alert unset webhook")
        webhook.shutdown()
    alert = wait("an alert", lambda: site.pool.ask("GET", "/v1/alerts")["alerts"])[0]["id"]
    each(site, "alert ls", f"alert show {alert}", f"alert acknowledge {alert}", f"alert mute {alert} --expires 1h --reason test",
         f"alert reset {alert}", "pool certificate delete")


def self_test(site):
    each(site, "network check shop", "pool self-test --short --no-backup", "pool self-test --last")
    site.run("pool self-test --no-wait")
    site.time("pool self-test --cancel", statuses=(0, 1))


def maintenance(site):
    each(site, "server maintenance on bravo", "server maintenance off bravo", "server maintenance on bravo --evacuate",
         "server maintenance off bravo --return")
    (site.folder / "pool/bravo/updates").write_text("openssl 3.5.4-1 3.5.1-1\n")
    each(site, "pool update bravo --no-reboot --yes", "pool reboot charlie --yes")


def members(site):
    """The agent of the new server never starts."""
    site.time(f"pool join --server-name delta --address 127.0.0.1:1 --query 127.0.0.1:2 --data {site.folder}/delta --hypervisor simulated"
              " --no-start", text=site.run("pool token create"))
    each(site, "pool authority rotate", "server delete delta", "pool secrets dismiss")


def power_off(server):
    """Kills its agent, its holder and its host. The namespace of the benchmark has no foreign processes."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if server["data"] in (process / "cmdline").read_text().split("\0"):
                os.kill(int(process.name), signal.SIGKILL)


def failures(site):
    site.run("vm set subject --preferred charlie")
    site.run("vm start subject")
    site.run("vm set subject --preferred alpha,charlie")
    site.time("server fence charlie --yes charlie")
    wait("three servers", lambda: site.pool.ask("GET", "/v1/pool")["servers"]["reachable"] == 3)
    power_off(site.pool.servers.pop(1))
    # The pool refuses this in the first seconds. Only the command that succeeds gets a time.
    wait("the loss of bravo", lambda: site.time("server declare-dead bravo --yes bravo"))


REPEATED = [overview, without_pool, settings_of_machines, life_of_machines, disks, copies_of_machines, networks_and_rules, accounts,
            screens]
# These take seconds for each step, or cannot be repeated.
ONCE = [backups, alerts, self_test, maintenance, members, failures]
