"""chain.py DISK ACKNOWLEDGED: checks the sectors that `guest` has written. The second file has lines `NUMBER RUN` from its console."""
import sys

data = open(sys.argv[1], "rb").read().rstrip(b"\0")
runs = []
for number, offset in enumerate(range(0, len(data), 512)):
    words = data[offset:offset + 512].rstrip(b"\0").decode(errors="replace").split()
    former = runs[-1] if runs else "none"
    if len(words) != 3 or words[0] != str(number) or words[2] != former or (words[1] != former and words[1] in runs):
        sys.exit(f"Block {number} is wrong: {words} after the run {former}.")
    runs.append(words[1])
for number, run in map(str.split, open(sys.argv[2])):
    if int(number) >= len(runs) or runs[int(number)] != run:
        sys.exit(f"The acknowledged block {number} of the run {run} is lost.")
if not runs:
    sys.exit("The disk has no block.")
print(f"{len(runs)} blocks of {len(set(runs))} runs")
