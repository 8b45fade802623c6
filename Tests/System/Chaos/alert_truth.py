"""Holds the pool's alerts against the faults that were really there. All times are seconds of CLOCK_MONOTONIC."""
import collections, dataclasses, math, re

NO_ALERT, AN_ALERT, SOUND = ALERT_ROWS = ["no alert", "an alert", "a sound pool has only advice"]
CHANNELS = ("mail", "webhook")
# An alert that comes back within this time stays for as long.
RELAPSE = 300
DELIVERY = 5
TITLE_LENGTH = 123


@dataclasses.dataclass
class Cause:
    kind: str
    name: str
    codes: tuple
    begin: float
    machines: tuple = ()
    end: float = math.inf
    # The time until the alert must be there, and the time for which it may outlast its cause.
    limit: float = 30
    linger: float = 30

    def matches(self, alert):
        return alert.get("object") == {"kind": self.kind, "name": self.name} and alert["code"] in self.codes

    def may_show(self, at, causes):
        is_relapse = any((other.name, other.codes) == (self.name, self.codes) and other.end <= self.begin < other.end + RELAPSE
                         for other in causes if other is not self)
        return self.begin <= at <= self.end + self.linger + RELAPSE * is_relapse


def arrival(alert, channel, letters):
    """The time of the first message about an open alert."""
    return min((each["at"] for each in letters if each["channel"] == channel and f"(Alert {alert['id']}, since" in each["text"]), default=math.inf)


def judge_alerts(causes, lists, letters):
    """`lists` has pairs of a time and the open alerts. Returns the findings as pairs of a code and a sentence, and the checks of each row."""
    findings, checked, troubles = [], collections.Counter(), set()
    for at, listed in lists:
        alerts = [alert for alert in listed if alert["severity"] != "advice"]
        possible = [cause for cause in causes if cause.may_show(at, causes)]
        checked[SOUND] += not possible
        for alert in alerts:
            checked[AN_ALERT] += 1
            troubles.add(alert["id"])
            if not any(cause.matches(alert) for cause in possible):
                findings.append(("no-cause", f"Alert {alert['id']} has no cause of its own: {alert['message']}"))
            findings += [("not-sent", f"Alert {alert['id']} did not go by {channel}.") for channel in CHANNELS if arrival(alert, channel, letters) > at + DELIVERY]
        for cause in possible:
            is_due = cause.begin + cause.limit <= at <= cause.end
            checked[NO_ALERT] += is_due
            findings += judge_cause(cause, [alert for alert in alerts if cause.matches(alert)], is_due, letters)
    for cause in causes:
        if not any(cause.begin + cause.limit <= at <= min(cause.end, cause.begin + cause.limit + DELIVERY) for at, _ in lists):
            findings.append(("not-checked", f"The pool gave no list when the alert of {cause.kind} {cause.name} was due."))
    sent = {int(number) for letter in letters for number in re.findall(r"\(Alert (\d+),", letter["text"])}
    findings += [("needless-message", f"Alert {number} was sent, but was advice or in no list.") for number in sorted(sent - troubles)]
    return list(dict.fromkeys(findings)), checked


def judge_cause(cause, alerts, is_due, letters):
    root = f"{cause.kind} {cause.name}"
    if len(alerts) > 1:
        yield "twice", f"The fault of {root} has {len(alerts)} alerts."
    if is_due and not alerts:
        yield "no-alert", f"The fault of {root} has no alert after {cause.limit} s."
    for alert in alerts if is_due else []:
        if set(alert["machines"]) != set(cause.machines):
            yield "wrong-machines", f"The fault of {root} hit {sorted(cause.machines)}, and its alert names {alert['machines']}."
        if cause.name not in alert["message"].split(". ")[0]:
            yield "root-not-first", f"The first sentence does not name {root}: {alert['message']}"
        for channel in CHANNELS:
            if cause.limit < (delay := arrival(alert, channel, letters) - cause.begin) < math.inf:
                yield "late", f"The {channel} about {root} came after {delay:.0f} s."


def judge_words(lists, letters):
    """The findings about titles and advice. All machines of the pool must be protected, so that none needs a declaration of death."""
    findings = []
    for alert in (alert for _, listed in lists for alert in listed):
        title = alert.get("title", "")
        if not 0 < len(title) <= TITLE_LENGTH or not title.isprintable():
            findings.append(("bad-title", f"Alert {alert['id']} has no title of one line: {title!r}"))
        elif alert["severity"] != "advice" and alert.get("object", {}).get("name", "") not in title:
            findings.append(("bad-title", f"The title of alert {alert['id']} lacks its root: {title}"))
    for letter in letters:
        if "declare-dead" in letter["text"]:
            findings.append(("needless-advice", f"A message offers `declare-dead` for protected machines: {letter['text']}"))
        first = re.match(r"(\w+): (?:This is no longer so: )?(.*?) \(Alert", letter["text"])
        if letter["channel"] == "mail" and not (first and f"] {first[1]}: {first[2]}" in letter["subject"]):
            findings.append(("bad-subject", f"The subject is not the title of the first alert: {letter['subject']}"))
    return list(dict.fromkeys(findings))
