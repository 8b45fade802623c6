#!/usr/bin/env bash
# install-packages.sh [PURPOSE]: installs the Debian packages of that purpose that are missing. The default purpose is build.
# Without root it names the command that installs them, and fails.
set -euo pipefail

purpose=${1:-build}
# What the compiler needs. libxen-dev has the headers of libxl.
program=(libssl-dev libsqlite3-dev zlib1g-dev libxen-dev pkg-config)
# What make-firmware.sh needs.
firmware=(nasm acpica-tools uuid-dev gcc g++ make patch xz-utils python3 debian-archive-keyring)
case $purpose in
  program) packages=("${program[@]}") ;;
  # For `make demo`, which makes a backup.
  demo) packages=("${program[@]}" restic fuse3 bubblewrap) ;;
  # openssl is the program: a test checks our certificates with it. The tests of the storage download with curl, and make small XFS file
  # systems. The last ones are for the import of disk images and for backups; servers need them, too.
  # The tests of the storage bar and of networks need iproute2 and nftables. The tests of alerts send mail to aiosmtpd.
  build) packages=("${program[@]}" iproute2 libnftables1 nftables openssl curl python3 python3-aiosmtpd python3-yaml tzdata xfsprogs)
    # The tests of Ceph start a tiny cluster.
    packages+=(ceph-mon ceph-osd ceph-common qemu-block-extra qemu-system-common)
    # The tests of the released formats read pool.proto.
    packages+=(protobuf-compiler python3-protobuf xz-utils)
    # The tests of backups let a btrfs give I/O errors.
    packages+=(btrfs-progs)
    # The tests of the package's rules run udevadm.
    packages+=(udev)
    # The tests of the installer make EFI partitions.
    packages+=(dosfstools)
    # BusyBox has the DHCP client of the tests.
    packages+=(dnsmasq-base ethtool busybox)
    # The tests of private networks use wireguard-go, because not each kernel has the module.
    packages+=(wireguard-tools wireguard-go)
    packages+=(e2fsprogs fdisk qemu-utils bubblewrap zstd xorriso restic openssh-client fuse3 ntfs-3g lvm2) ;;
  # For the tests of the completion and of the manual page. bsdutils has script(1).
  shells) packages=(zsh fish mandoc groff-base bsdutils) ;;
  # For `make test-all SUITES=backup-targets`. The SSH server is only unpacked: see install-servers.sh in Tests/System/Backup.
  backup) packages=(restic openssh-client openssh-sftp-server libwrap0 curl openssl python3)
    # For crashed guests, and for targets with I/O errors.
    packages+=(btrfs-progs e2fsprogs xfsprogs bubblewrap fuse3) ;;
  # For the libraries of the web UI, which fetch-parts.sh takes from PyPI and from Debian.
  # cmark-gfm converts the manual, and Brotli compresses the font.
  pages) packages=(python3-pip cmark-gfm python3-brotli) ;;
  # For `make test-all SUITES=nfs`. Debian also starts the servers: `systemctl disable --now nfs-ganesha rpcbind.socket rpcbind` ends that.
  nfs) packages=(nfs-ganesha nfs-ganesha-vfs rpcbind iproute2 util-linux) ;;
  # For `make test-all SUITES=ansible`.
  ansible) packages=(ansible-core python3) ;;
  # For `make test-all SUITES=imports`. The libraries are for virt-v2v: see install-readers.sh in Tests/System/Imports.
  imports) packages=(python3 python3-venv qemu-utils bubblewrap libnbd0 libosinfo-1.0-0 libvirt0 libjansson4 libfuse2) ;;
  # For `make test-all SUITES=esxi`. govmomi has a simulator of ESXi.
  esxi) packages=(golang-go golang-github-vmware-govmomi-dev curl openssl) ;;
  # For `make test-all SUITES=model`. Spin writes a C program for each check.
  model) packages=(spin gcc libc6-dev) ;;
  # For `make package`. mmdebstrap fetches the Xen headers of the other release.
  package) packages=(binutils chrpath dpkg-dev lintian mmdebstrap "${firmware[@]}") ;;
  # For `make repository`. apt-utils has apt-ftparchive.
  repository) packages=(apt-utils gpg gpg-agent) ;;
  # For `make iso`. The other tools come from the image itself.
  iso) packages=(mmdebstrap debian-archive-keyring squashfs-tools cpio util-linux mount) ;;
  # For `make demo-xen` and `make test-all SUITES=iso`, beside those of the laboratory.
  computers) packages=(ovmf mtools xorriso grub-pc-bin fdisk qemu-utils iproute2) ;;
  firmware) packages=("${firmware[@]}") ;;
  # For `make test-all SUITES=uefi`. grub-efi-amd64-bin has only files: it does not change how this computer boots.
  uefi) packages=("${firmware[@]}" grub-efi-amd64-bin mtools fdisk xorriso qemu-utils) ;;
  # For Tests/System/Server. grub-pc-bin has only files: it does not change how this computer boots.
  servers) packages=(apt-utils gpg gpg-agent systemd-container qemu-system-x86 grub-pc-bin fdisk e2fsprogs openssh-client procps python3) ;;
  # For `make test-all SUITES=cloud-init`.
  cloud-init) packages=(mmdebstrap debian-archive-keyring systemd qemu-system-x86 e2fsprogs iproute2 util-linux openssh-client xorriso) ;;
  # For `make test-all SUITES=cloud-writers`. pip compiles a library of cloudbase-init.
  cloud-writers) packages=(debian-archive-keyring iproute2 util-linux mount xorriso gcc python3-dev) ;;
  # For Tests/System/XenLab, on this machine. The emulated servers' own packages are only unpacked: see build-image.sh.
  laboratory) packages=(qemu-system-x86 cpio kmod binutils e2fsprogs python3 util-linux openssl openssh-client libfaketime gcc libc6-dev) ;;
  # For Tests/System/XenLab/shared.sh. Debian also starts the servers: `systemctl disable --now nfs-ganesha smbd nmbd tgt` ends that.
  shared-storage) packages=(xz-utils mmdebstrap debian-archive-keyring iproute2 nftables procps lvm2 xorriso)
    packages+=(nfs-ganesha nfs-ganesha-vfs rpcbind samba tgt ceph-mon ceph-mgr ceph-osd ceph-common) ;;
  # For Tests/System/XenLab/debian.sh, beside those of the laboratory.
  debian-guest) packages=(mmdebstrap debian-archive-keyring systemd fdisk mount qemu-utils openssh-client) ;;
  instructions) packages=(python3 valgrind) ;;
  # For Tests/System/Benchmarks; peers has what we compare with, too. nginx and all after it are for storage and backups. Debian also starts
  # nginx as a service: `systemctl disable --now nginx` ends that.
  benchmarks) packages=(wrk python3 iperf3 iproute2 nftables util-linux nginx curl qemu-utils bubblewrap xfsprogs restic borgbackup fuse3 e2fsprogs) ;;
  peers) packages=(wrk python3 openssl iproute2 etcd-server etcd-client ganeti-htools incus-base incus-client) ;;
  # For Tests/System/Chaos, which gives each server a network namespace.
  chaos) packages=(python3 python3-aiosmtpd iproute2 nftables util-linux) ;;
  # For the scripts that run the tests, and for programs that they take from PyPI.
  python) packages=(python3 python3-venv) ;;
  # For Tests/System/Lint, which takes its other tools from PyPI.
  lint) packages=(shellcheck python3-venv) ;;
  # For Tests/System/Web. fonts-dejavu-core has the symbols of a console, and pngquant makes the pictures of the README small. zbar-tools
  # reads the QR code of a second factor, and oathtool makes its codes. TypeScript checks the pages against the API.
  # libnss3-tools imports the pool's authority into a browser.
  browser) packages=(chromium chromium-headless-shell fonts-dejavu-core pngquant python3-venv oathtool zbar-tools node-typescript)
    packages+=(libnss3-tools) ;;
  *)
    echo "There is no purpose '$purpose'. Use one of: build program demo shells backup pages ansible imports esxi model package repository iso computers firmware uefi servers cloud-init cloud-writers laboratory shared-storage debian-guest instructions benchmarks peers chaos python lint browser" >&2
    exit 2
    ;;
esac

if command -v dpkg-query >/dev/null; then
  missing=()
  for package in "${packages[@]}"; do
    status=$(dpkg-query -W -f '${Status}' "$package" 2>/dev/null || true)
    [ "$status" = "install ok installed" ] || missing+=("$package")
  done
  if [ ${#missing[@]} -gt 0 ]; then
    if [ "$(id -u)" -ne 0 ]; then
      echo "These packages are missing: ${missing[*]}. Run: sudo apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 1
    fi
    echo "Installing ${missing[*]}"
    export DEBIAN_FRONTEND=noninteractive
    apt-get update -qq
    sources=()
    # Debian 12 has Incus only in its backports. They come from this computer's mirror, and apt's own list of sources does not change.
    if [[ ${missing[*]} == *incus* ]] && ! apt-cache show incus-base >/dev/null 2>&1; then
      list=$(mktemp --suffix=.list)
      trap 'rm -f "$list"' EXIT
      mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' | sed -n 1p)
      { cat /etc/apt/sources.list 2>/dev/null || true; echo "deb $mirror bookworm-backports main"; } >"$list"
      sources=(-o "Dir::Etc::SourceList=$list")
      apt-get "${sources[@]}" update -qq
    fi
    apt-get "${sources[@]}" install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
  fi
elif [ "$purpose" = laboratory ]; then
  echo "This is not a Debian system. The laboratory takes Xen and its kernel from Debian packages: run it on Debian 12." >&2
  exit 1
elif [[ $purpose =~ ^(build|program|demo)$ ]] && ! { pkg-config --exists openssl sqlite3 && command -v openssl >/dev/null; } 2>/dev/null; then
  if command -v dnf >/dev/null; then
    advice="Run: sudo dnf install openssl-devel sqlite-devel zlib-devel openssl pkgconf-pkg-config"
  elif command -v zypper >/dev/null; then
    advice="Run: sudo zypper install libopenssl-devel sqlite3-devel zlib-devel openssl pkg-config"
  else
    advice="Install what Debian calls ${packages[*]}"
  fi
  echo "This is not a Debian system, and packages are missing. $advice; then try again." >&2
  exit 1
fi

if [[ $purpose =~ ^(build|program|demo)$ ]] && ! command -v swift >/dev/null; then
  echo "Swift is missing. Install Swift 6.3 from https://swift.org/install/linux, then try again." >&2
  exit 1
fi
