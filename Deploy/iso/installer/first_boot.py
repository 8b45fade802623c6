"""Founds or joins the pool at the first boot, because that needs Xen and the network. Each step can be repeated after a power cut."""

import contextlib
import dataclasses
import getpass
import ipaddress
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time

from answers import Answers, Refusal, checked
import console
from programs import run
import questions

ANSWERS = "var/lib/ovm-installer/answers.json"
ROOT = pathlib.Path("/")
RETRY_SECONDS = 20


def save(answers, root=ROOT):
    file = root / ANSWERS
    file.parent.mkdir(mode=0o700, exist_ok=True)
    with file.with_suffix(".new").open("w") as new:
        json.dump(dataclasses.asdict(answers), new)
        new.flush()
        os.fsync(new.fileno())
    os.replace(new.name, file)


def ovm(*arguments):
    return json.loads(run("ovm", *arguments, "--output=json"))


def is_member():
    return os.path.exists("/var/lib/ovm/agent.json")


def await_clock():
    """The pool's certificates and its history begin with this time."""
    end = time.monotonic() + 30
    while not os.path.exists("/run/systemd/timesync/synchronized") and time.monotonic() < end:
        time.sleep(1)


def ask_token():
    """Nobody can type a token of 160 characters into a remote screen. So an administrator's login can fetch one."""
    print("\nThis server needs a join token. It can fetch one with the login of an administrator of the pool.")
    server = console.ask_optional("Address of a server of the pool, or none to paste a token", str)
    if not server:
        return checked("token", getpass.getpass("Token: ").strip())
    print("The console of that server shows its key.")
    with tempfile.TemporaryDirectory(dir="/run") as folder:
        pool = f"--pool={folder}/pool.json"
        if subprocess.run(["ovm", "login", f"--server={server}", pool]).returncode != 0:
            raise Refusal("The login has failed.")
        try:
            return run("ovm", "pool", "token", "create", pool).strip()
        finally:
            run("ovm", "logout", pool)


def become_member(answers):
    options = [f"--server-name={answers.name}", f"--address={answers.endpoint(8899)}", f"--query={answers.endpoint(4443)}"]
    if answers.pool:
        console.announce(f"Founding the pool {answers.pool}")
        run("ovm", "pool", "bootstrap", f"--name={answers.pool}", *options)
        return
    if not answers.token:
        answers.token = ask_token()
        save(answers)
    console.announce("Joining the pool")
    run("ovm", "pool", "join", *options, *(["--witness"] if answers.witness else []), text=answers.token)


def add_local_storage(answers):
    repositories = ovm("storage", "ls")["repositories"]
    if any(repository["location"] == "/OVS" and answers.name in repository["servers"] for repository in repositories):
        return
    # A former server with this name can have left its repository in the pool.
    taken = {repository["name"] for repository in repositories}
    names = (f"{answers.name}-local{number or ''}" for number in itertools.count())
    name = next(name for name in names if name not in taken)
    run("ovm", "storage", "create", "/OVS", f"--name={name}", f"--server={answers.name}")


def set_up(answers):
    if not is_member():
        become_member(answers)
    run("systemctl", "enable", "--no-reload", "--now", "ovm-agent.service")
    if answers.pool and not ovm("account", "show", "admin")["hasPassword"]:
        run("ovm", "account", "password", "admin", text=f"{answers.password}\n")
    if answers.pool and answers.second_address:
        run("ovm", "pool", "set", f"--migration-network={ipaddress.ip_interface(answers.second_address).network}")
    if not answers.witness:
        add_local_storage(answers)


def correct(answers):
    if not is_member():
        questions.ask_pool(answers)
    if answers.pool and not (is_member() and ovm("account", "show", "admin")["hasPassword"]):
        answers.password = console.ask_password()
        run("chpasswd", text=f"root:{answers.password}\n")
    save(answers)


def complete(answers):
    console.announce(f"\nSetting up the server {answers.name} at {answers.ip}")
    if answers.ntp or answers.dns:
        await_clock()
    wants_change = False
    while True:
        try:
            if wants_change:
                correct(answers)
            return set_up(answers)
        except Refusal as refusal:
            console.announce(f"\n{refusal}\nThe server tries again in {RETRY_SECONDS} s.")
            print("Press Enter to change your answers, or Ctrl-C to wait for the next boot.")
            wants_change = console.enter_is_pressed(RETRY_SECONDS)


def main():
    file = ROOT / ANSWERS
    complete(Answers(**json.loads(file.read_text())))
    run("systemctl", "disable", "ovm-first-boot.service")
    run("shred", "--remove", file)


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt, EOFError):
        main()
