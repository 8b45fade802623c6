# The settings of this target for fuzz.sh. The target writes its own seeds, from the log of a simulated pool.
MAX_LENGTH=8192  # bytes
TIMEOUT="${TIMEOUT:-20}"  # seconds for one input
SEEDS=
INPUTS=-1  # only MINUTES ends the run
NEEDS_POOL=1
