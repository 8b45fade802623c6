"""The installer. It runs on the console of the system that the ISO file boots."""

import contextlib
import pathlib

from answers import LARGEST_FILE, Answers, Refusal, for_server
import console
import disks
import layout
import network
from programs import run
import questions
import system

# systemd starts the installer again after Ctrl-C. A file must not begin a second installation then.
BEGUN = pathlib.Path("/run/ovm-installation-begun")


def answer_files(media):
    files = {}
    for medium in media:
        with layout.mounted(medium["path"], pathlib.Path("/run/answers"), "--read-only", "-t", medium["fstype"]) as folder:
            for path in folder.iterdir():
                if path.suffix.lower() == ".toml" and not path.name.startswith(".") and path.is_file():
                    with path.open("rb") as file:
                        files[f"{path.name} on {medium['path']}"] = file.read(LARGEST_FILE + 1)
    return files


def from_file():
    devices = disks.block_devices()
    media = disks.answer_media(devices)
    if not media:
        raise Refusal(f"To install without questions, insert a USB stick or a CD with the label {disks.ANSWERS_LABEL}.")
    present = disks.among(devices)
    answers = for_server(answer_files(media), [disk.serial for disk in present])
    console.set_keyboard(answers.keyboard)
    return answers, disks.without_question(answers, present), network.in_use(answers, network.cards())


def from_person():
    cards = network.cards()
    for card in cards:
        # A card shows its link only while it is up.
        with contextlib.suppress(Refusal):
            run("ip", "link", "set", card.name, "up")
    print("Enter takes the value in brackets. Ctrl-C begins again.")
    answers = Answers(serial_console=console.kernel_consoles()[-1].startswith("ttyS"))
    answers.keyboard = console.ask("Keyboard layout, such as us, gb, de or fr", console.set_keyboard, answers.keyboard)
    chosen = questions.interview(answers, disks.among(disks.block_devices()), cards)
    return answers, chosen, network.in_use(answers, cards)


def decide():
    """Disks and sticks can appear late. So the installer looks again and again, until a file fits or a person begins."""
    shown = None
    while not BEGUN.exists():
        try:
            run("udevadm", "settle")
            return from_file()
        except Refusal as refusal:
            if str(refusal) != shown:
                shown = str(refusal)
                console.announce(f"\n{shown}\nNo disk was changed.")
                print("Press Enter to install with questions.")
        if console.enter_is_pressed(5):
            break
    return from_person()


def main():
    console.announce("\nThis is the installer of ovm.")
    try:
        answers, chosen, cards = decide()
        BEGUN.touch()
        system.install(answers, chosen, cards)
    except (Refusal, OSError) as error:
        console.announce(f"\nThe installation has failed. {error}")
        input("Press Enter to begin again. ")
        return
    console.announce("The installation is complete. The server reboots now.")
    # The disk is unmounted. Everything else is only in memory.
    run("systemctl", "reboot", "--force", "--force")


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt, EOFError):
        main()
