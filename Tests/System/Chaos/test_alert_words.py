#!/usr/bin/env python3
"""Plants one fault for each finding of the judge about the words of alerts."""
import unittest

from alert_truth import judge_words

ALERT = {"id": 1, "severity": "critical", "object": {"kind": "server", "name": "beta"},
         "title": "db cannot restart. Server beta was fenced"}
MAIL = {"channel": "mail", "subject": f"[ovm pool] CRITICAL: {ALERT['title']}", "text": f"CRITICAL: {ALERT['title']} (Alert 1, since noon)"}


def codes(alert=ALERT, mail=MAIL):
    return {code for code, _ in judge_words([(0, [alert])], [mail])}


class Words(unittest.TestCase):
    def test_accepts_good_words(self):
        self.assertEqual(codes(), set())

    def test_finds_bad_titles(self):
        for title in ("", "beta\nwas fenced", "beta " * 30, "A server was fenced"):
            self.assertEqual(codes(alert=ALERT | {"title": title}), {"bad-title"})

    def test_finds_bad_mails(self):
        self.assertEqual(codes(mail=MAIL | {"subject": "[ovm pool] CRITICAL: Server beta was fenced"}), {"bad-subject"})
        self.assertEqual(codes(mail=MAIL | {"text": MAIL["text"] + " Run `ovm server declare-dead beta`."}), {"needless-advice"})


if __name__ == "__main__":
    unittest.main()
