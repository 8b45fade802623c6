"""Runs other programs."""

import subprocess

from answers import Refusal


def run(*arguments, text=""):
    """Returns the output of a program. Secrets belong into `text`, its standard input."""
    words = [str(word) for word in arguments]
    result = subprocess.run(words, input=text, text=True, errors="replace", capture_output=True)
    if result.returncode != 0:
        raise Refusal(f"`{' '.join(words[:3])}` has failed:\n{result.stderr.strip()[-1500:]}")
    return result.stdout
