"""Questions and messages. They are plain lines, so that they also work on a serial console."""

import contextlib
import getpass
import os
import pathlib
import select
import sys

from answers import Refusal, checked
from programs import run


def kernel_consoles():
    """The last one is our terminal."""
    return pathlib.Path("/sys/class/tty/console/active").read_text().split()


def announce(text):
    """Prints on all consoles, because an installation without questions does not know which one is watched."""
    print(text, flush=True)
    for name in kernel_consoles()[:-1]:
        with contextlib.suppress(OSError), open(os.open(f"/dev/{name}", os.O_WRONLY | os.O_NOCTTY | os.O_NONBLOCK), "w") as other:
            print(text, file=other)


def enter_is_pressed(seconds):
    return bool(select.select([sys.stdin], [], [], seconds)[0] and sys.stdin.readline())


def ask(question, read=str, default=""):
    """Repeats the question until `read` accepts the text. Returns the result of `read`."""
    while True:
        try:
            return read(input(f"{question} [{default}]: " if default else f"{question}: ").strip() or str(default))
        except Refusal as refusal:
            print(refusal)


def ask_optional(question, read, default=""):
    return ask(question, lambda text: None if text == "none" else read(text), default or "none")


def show_choices(title, choices):
    print(f"\n{title}")
    for number, choice in enumerate(choices, 1):
        print(f"  {number}  {choice}")


def numbered(text, choices):
    if not (text.isdecimal() and 1 <= int(text) <= len(choices)):
        raise Refusal(f"Enter a number from 1 to {len(choices)}.")
    return choices[int(text) - 1]


def ask_password():
    while True:
        try:
            password = checked("password", getpass.getpass("New password: "))
            if getpass.getpass("Repeat the password: ") == password:
                return password
            print("The two passwords differ.")
        except Refusal as refusal:
            print(refusal)


def set_keyboard(layout):
    if not pathlib.Path("/usr/share/X11/xkb/symbols", checked("keyboard", layout)).is_file():
        raise Refusal(f"There is no keyboard layout {layout}. Enter one such as us, gb, de or fr.")
    file = pathlib.Path("/etc/default/keyboard")
    setting = f'XKBLAYOUT="{layout}"\n'
    if setting not in file.read_text():
        file.write_text(f'XKBMODEL="pc105"\n{setting}')
        run("setupcon", "--force", "--keyboard-only", "--save")
    return layout
