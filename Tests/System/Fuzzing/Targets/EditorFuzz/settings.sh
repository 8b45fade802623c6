# The settings of this target for fuzz.sh.
MAX_LENGTH=4096  # bytes; real configurations are shorter
TIMEOUT="${TIMEOUT:-2}"  # seconds for one input
SEEDS="Tests/VMConfigFileTests/Samples"
INPUTS=1000000
