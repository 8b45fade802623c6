# The settings of this target for fuzz.sh.
MAX_LENGTH=8192  # bytes; enough for a machine with some disks
TIMEOUT="${TIMEOUT:-2}"  # seconds for one input
SEEDS=""
INPUTS=1000000
