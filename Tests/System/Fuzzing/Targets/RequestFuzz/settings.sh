# The settings of this target for fuzz.sh. seeds.py makes the seeds from the OpenAPI document.
MAX_LENGTH=4096  # bytes
TIMEOUT="${TIMEOUT:-20}"  # seconds for one input
SEEDS=
INPUTS=-1  # only MINUTES ends the run
NEEDS_POOL=1
