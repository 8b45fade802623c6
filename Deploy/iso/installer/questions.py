"""Gets the answers from a person. A former answer is the default of its question."""

from answers import BOND_MODES, Refusal, check_gateway, checked
from console import ask, ask_optional, ask_password, numbered, show_choices
import network


def words(text):
    return text.replace(",", " ").split()


def ask_disk(disks):
    def read(text):
        disk = numbered(text, disks)
        disk.check()
        return disk

    def state(disk):
        return f"not usable: it {disk.blocked_reason}" if disk.blocked_reason else f"content: {disk.data() or 'empty'}"

    show_choices("Disks", [f"{disk}\n     {state(disk)}" for disk in disks])
    if all(disk.blocked_reason for disk in disks):
        raise Refusal("The server has no usable disk. Add a local disk, or make a volume in its RAID controller.")
    return ask("Number of the disk for the system", read)


def ask_cards(answers, cards):
    def read(text):
        names = checked("cards", [numbered(word, cards).name for word in words(text)])
        network.chosen(names, cards)
        return names

    if not cards:
        raise Refusal("Linux has found no network card. Add a card that Debian 13 supports.")
    show_choices("Network cards", cards)
    former = " ".join(str(number) for number, card in enumerate(cards, 1) if card.name in answers.cards)
    answers.cards = ask("Number of the card, or several numbers for a bond", read, former or "1")
    mode = answers.bond or BOND_MODES[0]
    answers.bond = ""
    if len(answers.cards) > 1:
        answers.bond = ask("Bond: active-backup, or 802.3ad for LACP", lambda text: checked("bond", text), mode)


def ask_addresses(answers):
    def gateway(text):
        check_gateway(checked("gateway", text), answers.address)
        return text

    answers.vlan = ask_optional("VLAN tag", lambda text: checked("vlan", int(text) if text.isdecimal() else text), answers.vlan) or 0
    answers.address = ask("IP address, such as 10.0.0.11/24", lambda text: checked("address", text), answers.address)
    answers.gateway = ask_optional("Gateway", gateway, answers.gateway) or ""
    answers.dns = ask_optional("Name servers", lambda text: checked("dns", words(text)), " ".join(answers.dns)) or ()
    answers.ntp = ask_optional("Time servers instead of Debian's", lambda text: checked("ntp", words(text)), " ".join(answers.ntp)) or ()


def ask_pool(answers):
    show_choices("Pool", ["Found a new pool", "Join a pool", "Join a pool as a witness, which only votes"])
    choice = ask("Number of your choice", lambda text: numbered(text, ["found", "join", "witness"]))
    answers.name = ask("Name of this server", lambda text: checked("name", text), answers.name)
    answers.witness = choice == "witness"
    answers.pool = ask("Name of the pool", lambda text: checked("pool", text), answers.pool) if choice == "found" else ""
    answers.token = ""


def confirms(answers, disk):
    print(f"""
Server:   {answers.name}, {answers.address}, gateway {answers.gateway or 'none'}
Network:  {' '.join(answers.cards)}, bond {answers.bond or 'none'}, VLAN {answers.vlan or 'none'}
Pool:     {answers.pool or 'the server asks for it after the reboot'}

ALL DATA ON THIS DISK WILL BE LOST:
  {disk}
  content: {disk.data() or 'empty'}""")
    return ask("Type erase to install, or press Enter to change your answers") == "erase"


def interview(answers, disks, cards):
    """Fills in the answers, and returns the disk whose erasure the person has confirmed."""
    while True:
        disk = ask_disk(disks)
        ask_cards(answers, cards)
        ask_addresses(answers)
        ask_pool(answers)
        print("\nThe password is for root on the console" + (", and for admin in the web UI." if answers.pool else "."))
        answers.password = ask_password()
        if confirms(answers, disk):
            return disk
