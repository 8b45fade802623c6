"""Judges the password and the SSH keys of root."""

import re
import subprocess

SAMPLE_PASSWORD = "replace these words"
# The lists of the pool's PasswordRule. No pool judges the password of root, and a test keeps the lists equal.
COMMON_WORDS = (
    "password", "passw0rd", "p@ssw0rd", "p@ssword", "passwort", "passwordpassword", "admin", "administrator", "adminadmin", "root",
    "changeme", "letmein", "welcome", "iloveyou", "secret", "qwerty", "qwertz", "azerty", "qwertyuiop", "abc", "abcd", "test", "oracle",
    "ovm", "xen",
)
KEY_ROWS = (
    "01234567890123456789", "09876543210", "abcdefghijklmnopqrstuvwxyz", "qwertyuiopasdfghjklzxcvbnm", "1q2w3e4r5t6y7u8i9o0p",
    "1qaz2wsx3edc4rfv",
)


def is_hash(password: str) -> bool:
    """The forms of crypt(5) and of LDAP, which the files of other installers take."""
    scheme = r"\$(1|2[abxy]?|5|6|7|g?y|md5|sha1|apr1|scrypt|argon2\w+|pbkdf2[\w-]*)\$|\{(S?SHA\d*|S?MD5|CRYPT)\}"
    return re.fullmatch(rf"({scheme})\S{{20,}}", password.strip()) is not None


def is_sample(password: str) -> bool:
    return password.strip().lower() == SAMPLE_PASSWORD


def is_common(password: str) -> bool:
    text = password.lower()
    word = re.sub(r"^[\W\d_]+|[\W\d_]+$", "", text)
    return len(set(text)) < 4 or word in COMMON_WORDS or any(text in row for row in KEY_ROWS)


def is_public_key(line: str) -> bool:
    """ssh-keygen also reads certificates and the lines of known_hosts, which let nobody log in."""
    found = re.fullmatch(r"((?:ssh|ecdsa|sk)-[\w@.-]+[ \t]+[\w+/=]+)([ \t][^\x00-\x1f\x7f]*)?", line.strip(), re.ASCII)
    if not found or "-cert-" in found[1]:
        return False
    return subprocess.run(["ssh-keygen", "-l", "-f", "-"], input=f"{found[1]}\n".encode(), capture_output=True).returncode == 0
