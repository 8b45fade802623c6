# The settings of this target for fuzz.sh.
MAX_LENGTH=256   # bytes; the target repeats them up to 65,000 and 262,144 bytes
TIMEOUT="${TIMEOUT:-5}"  # seconds for one input; the target has its own, lower limit on processor time
SEEDS=""
INPUTS=20000
