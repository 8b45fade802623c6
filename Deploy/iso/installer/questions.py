"""Gets the answers from a person. A former answer is the default of its question."""

from answers import BOND_MODES, Refusal, check_gateway, check_subnets, checked
from console import ask, ask_optional, ask_password, numbered, show_choices
from disks import check_pair
import network


def words(text):
    return text.replace(",", " ").split()


def number(key):
    return lambda text: checked(key, int(text) if text.isdecimal() else text)


def ask_disks(disks):
    def read(text):
        chosen = [numbered(word, disks) for word in words(text)]
        if len(chosen) not in (1, 2):
            raise Refusal("Enter one number, or two numbers for a mirror.")
        for disk in chosen:
            disk.check()
        check_pair(chosen)
        return chosen

    def state(disk):
        return f"not usable: it {disk.blocked_reason}" if disk.blocked_reason else f"content: {disk.data() or 'empty'}"

    show_choices("Disks", [f"{disk}\n     {state(disk)}" for disk in disks])
    if all(disk.blocked_reason for disk in disks):
        raise Refusal("The server has no usable disk. Add a local disk, or make a volume in its RAID controller.")
    return ask("Number of the disk for the system, or two numbers for a mirror", read)


def card_names(text, cards, taken=()):
    names = checked("cards", [numbered(word, cards).name for word in words(text)])
    network.chosen([*taken, *names], cards)
    return names


def card_numbers(names, cards):
    return " ".join(str(place) for place, card in enumerate(cards, 1) if card.name in names)


def ask_bond(names, former):
    if len(names) < 2:
        return ""
    return ask("Bond: active-backup, or 802.3ad for LACP", lambda text: checked("bond", text), former or BOND_MODES[0])


def ask_cards(answers, cards):
    if not cards:
        raise Refusal("Linux has found no network card. Add a card that Debian 13 supports.")
    show_choices("Network cards", cards)
    former = card_numbers(answers.cards, cards)
    answers.cards = ask("Number of the card, or several numbers for a bond", lambda text: card_names(text, cards), former or "1")
    answers.bond = ask_bond(answers.cards, answers.bond)


def ask_addresses(answers):
    def gateway(text):
        check_gateway(checked("gateway", text), answers.address)
        return text

    answers.vlan = ask_optional("VLAN tag", number("vlan"), answers.vlan) or 0
    answers.address = ask("IP address, such as 10.0.0.11/24", lambda text: checked("address", text), answers.address)
    answers.gateway = ask_optional("Gateway", gateway, answers.gateway) or ""
    answers.dns = ask_optional("Name servers", lambda text: checked("dns", words(text)), " ".join(answers.dns)) or ()
    answers.ntp = ask_optional("Time servers instead of Debian's", lambda text: checked("ntp", words(text)), " ".join(answers.ntp)) or ()


def ask_second_network(answers, cards):
    def address(text):
        check_subnets(checked("second_address", text), answers.address)
        return text

    def mtu(text):
        value = number("second_mtu")(text)
        network.check_mtu(value, network.chosen(answers.second_cards, cards))
        return value

    former = card_numbers(set(answers.second_cards) - set(answers.cards), cards)
    answers.second_cards = ()
    if len(cards) > len(answers.cards):
        show_choices("Cards for a second network. It is for storage, and a new pool uses it for migrations", [
            f"{card} (in the first network)" if card.name in answers.cards else card for card in cards])
        question = "Number of the second card, or several numbers for a bond"
        answers.second_cards = ask_optional(question, lambda text: card_names(text, cards, answers.cards), former) or ()
    answers.second_bond = ask_bond(answers.second_cards, answers.second_bond)
    if not answers.second_cards:
        answers.second_vlan = 0
        answers.second_address = ""
        return
    answers.second_vlan = ask_optional("VLAN tag of the second network", number("second_vlan"), answers.second_vlan) or 0
    answers.second_address = ask("Second IP address, such as 10.0.1.11/24", address, answers.second_address)
    answers.second_mtu = ask("MTU, such as 9000 if all its cards and switches allow that", mtu, answers.second_mtu)


def ask_pool(answers):
    show_choices("Pool", ["Found a new pool", "Join a pool", "Join a pool as a witness, which only votes"])
    choice = ask("Number of your choice", lambda text: numbered(text, ["found", "join", "witness"]))
    answers.name = ask("Name of this server", lambda text: checked("name", text), answers.name)
    answers.witness = choice == "witness"
    answers.pool = ask("Name of the pool", lambda text: checked("pool", text), answers.pool) if choice == "found" else ""
    answers.token = ""


def second_network(answers):
    if not answers.second_cards:
        return "none"
    return (f"{answers.second_address}, {' '.join(answers.second_cards)}, bond {answers.second_bond or 'none'}, "
            f"VLAN {answers.second_vlan or 'none'}, MTU {answers.second_mtu}")


def confirms(answers, chosen):
    print(f"""
Server:   {answers.name}, {answers.address}, gateway {answers.gateway or 'none'}
Network:  {' '.join(answers.cards)}, bond {answers.bond or 'none'}, VLAN {answers.vlan or 'none'}
Second:   {second_network(answers)}
Pool:     {answers.pool or 'the server asks for it after the reboot'}

ALL DATA ON {'THIS DISK' if len(chosen) == 1 else 'BOTH DISKS'} WILL BE LOST:""")
    for disk in chosen:
        print(f"  {disk}\n  content: {disk.data() or 'empty'}")
    return ask("Type erase to install, or press Enter to change your answers") == "erase"


def interview(answers, disks, cards):
    """Fills in the answers, and returns the disks whose erasure the person has confirmed."""
    while True:
        chosen = ask_disks(disks)
        ask_cards(answers, cards)
        ask_addresses(answers)
        ask_second_network(answers, cards)
        ask_pool(answers)
        print("\nThe password is for root on the console" + (", and for admin in the web UI." if answers.pool else "."))
        answers.password = ask_password()
        if confirms(answers, chosen):
            return chosen
