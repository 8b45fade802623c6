# The settings of this target for fuzz.sh.
MAX_LENGTH=10240  # bytes; enough for a descriptor and some small blocks
TIMEOUT="${TIMEOUT:-2}"  # seconds for one input
SEEDS=""
INPUTS=1000000
