# Settings of the laboratory. Every script sources this file. Variables in the environment override them.

lab=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# The folder for all files of the laboratory: packages, images, disks, logs and process numbers. It is outside the repository.
OVM_XEN_LAB=${OVM_XEN_LAB:-${XDG_CACHE_HOME:-$HOME/.cache}/ovm-xen-lab}
IMAGE=${IMAGE:-$OVM_XEN_LAB/image}
RUN=${RUN:-$OVM_XEN_LAB/run}
# Each Domain-0 mounts this folder at /host and can write to it.
SHARE=${SHARE:-$OVM_XEN_LAB/share}
# The images and the laboratories of shared.sh.
SHARED_CACHE=$OVM_XEN_LAB/shared
[ "${RELEASE:-12}" = 12 ] || SHARED_CACHE+=$RELEASE

MEMORY=${MEMORY:-1024}         # MiB of an emulated server, for Xen, Domain-0 and the virtual machines.
DOM0_MEMORY=${DOM0_MEMORY:-384} # MiB of Domain-0.
CPUS=${CPUS:-1}                # One emulated CPU is faster than two.
HVM=${HVM:-0}                  # 1: include the device model and firmware for HVM.
TOOLS=${TOOLS:-0}              # 1: the same, and restic, thin_delta and the programs for NBD. Domain-0 then needs 768 MiB.
PYGRUB=${PYGRUB:-0}            # 1: the same as TOOLS, and Python with pygrub.
SYSTEMD=${SYSTEMD:-0}          # 1: systemd is the first process of Domain-0. Not together with HVM.
PASSTHROUGH=${PASSTHROUGH:-0}  # 1: an IOMMU and devices for guests, with HVM and systemd. Needs build-passthrough.sh.
RELEASE=${RELEASE:-12}         # The Debian of Domain-0 in shared.sh: 12 or 13. All other scripts have 12.
DISK=${DISK:-2048}             # MiB of a server's own disk, as a sparse file.
SPARE=${SPARE:-0}              # MiB of one more disk, which is empty; 0 for none.
SAN=${SAN:-0}                  # The number of SCSI disks that all servers share, at most 9.
SLOWDOWN=${SLOWDOWN:-1}        # One second of an emulated server takes this many real seconds. Its CPU is then as many times faster.
ICOUNT=${ICOUNT:-}             # N: the clock counts instructions, and each takes 2^N ns. Empty for the real clock. Needs CPUS=1.
LIFE=${LIFE:-3600}             # Seconds after which an emulated server is stopped in any case.
TIMEOUT=${TIMEOUT:-180}        # Seconds to wait for a server, or for a command in it.

# The first port on loopback. BASE_PORT + ID is the control port of a server, and + 100 + ID its query port (4443). + 200 is the switch, and
# + 200 + ID the server's end of its cable.
BASE_PORT=${BASE_PORT:-22200}
# Each packet is slow in emulation. Large frames make a migration ten times faster.
MTU=${MTU:-60000}

mkdir -p "$RUN" "$SHARE"

refuse() {
  echo "$*" >&2
  exit 2
}
