#!/usr/bin/env bash
# Packs a program into the Debian packages ovm, ovm-witness and ovm-client. `make package` runs this script for each release.
#
#   make-packages.sh PROGRAM RELEASE FOLDER     RELEASE is 12 or 13; the program must be built with the Xen headers of that release
#
# BUILD is the second part of the version. By default it is the number of commits, so that apt takes a later build as an upgrade.
# FOR_TESTS=1 packs any program of this computer, also a debug build, and leaves the UEFI firmware out.
set -euo pipefail
program=$(realpath "${1:?PROGRAM}") release=${2:?RELEASE} folder=$(realpath -m "${3:?FOLDER}")
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C.UTF-8

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
maintainer=${MAINTAINER:-"ovm maintainers <ovm@example.org>"}
# With a tilde, 0.2.0-dev comes before 0.2.0.
version="$("$program" --version | cut -d' ' -f1 | tr - '~')+${BUILD:-$(git rev-list --count HEAD 2>/dev/null || echo 0)}+deb$release"
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}

grep -qaF manual/index.html "$program" || { echo "$program has no web UI and no manual. Run: make package" >&2; exit 1; }
strip --remove-section=.comment -o "$work/program" "$program"
# Swift would let the program search its own folder for libraries.
chrpath --delete "$work/program"
# The program loads libxl at run time, so dpkg-shlibdeps does not see it. The name in the program decides.
if [ -n "${FOR_TESTS:-}" ]; then
  # A debug program puts that name together at run time.
  xen=libxenlight.so.$(pkg-config --modversion xenlight | cut -d. -f1,2)
else
  xen=$(grep -aoE 'libxenlight\.so\.[0-9]+\.[0-9]+' "$work/program" | sort -u) \
    || { echo "$program is no release build of ovm. Run: make package" >&2; exit 1; }
fi
mkdir "$work/debian"
touch "$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O program 2>"$work/shlibs.log" | cut -d= -f2-) || { cat "$work/shlibs.log" >&2; exit 1; }

# put FILE [MODE]: writes standard input to a file of the package.
put() { install -D -m "${2:-644}" /dev/stdin "$root/$1"; }

common_files() {
  put usr/bin/ovm 755 <"$work/program"
  "$program" manual | gzip -9n | put usr/share/man/man8/ovm.8.gz
  "$program" --generate-completion-script bash | sed '1{/^#!/d}' | put usr/share/bash-completion/completions/ovm
  "$program" --generate-completion-script zsh | put usr/share/zsh/vendor-completions/_ovm
  "$program" --generate-completion-script fish | put usr/share/fish/vendor_completions.d/ovm.fish
  # Messages name the documents in /usr/share/doc/ovm.
  for file in $(find docs -type f) CHANGELOG.md SECURITY.md Deploy/prometheus/ovm{,-alerts}.yml; do
    put "usr/share/doc/ovm/$file" <"$file"
  done
  # Debian's Ansible and the one from PyPI both search this folder.
  for file in $(find Deploy/ansible -type f -not -name '*.pyc'); do
    put "usr/share/ansible/collections/${file#Deploy/ansible/}" <"$file"
  done
  put usr/share/ovm/terraform/install.sh 755 <Deploy/terraform/install.sh
  for file in Deploy/terraform/requirements.txt Deploy/terraform/provider/*.py; do
    put "usr/share/ovm/${file#Deploy/}" <"$file"
  done
  put "usr/share/doc/$package/copyright" <Deploy/debian/copyright
  printf '%s (%s) stable; urgency=medium\n\n  * See /usr/share/doc/ovm/CHANGELOG.md.\n\n -- %s  %s\n' \
    ovm "$version" "$maintainer" "$(date -Ru -d "@$SOURCE_DATE_EPOCH")" | gzip -9n | put "usr/share/doc/$package/changelog.gz"
}

# du would also count the folders, whose sizes depend on the file system.
installed_kibibytes() { find "$root" -name DEBIAN -prune -o -type f -printf '%s\n' | awk '{ sum += int(($1 + 1023) / 1024) } END { print sum }'; }

server_files() {
  for unit in ovm-agent ovm-guests ovm-lease-holder; do put "usr/lib/systemd/system/$unit.service" <"Deploy/$unit.service"; done
  put usr/lib/ovm/make-bridge 755 <Deploy/make-bridge
  [ -n "${FOR_TESTS:-}" ] || Deploy/make-firmware.sh "$root/usr/lib/ovm/uefi.fd"
  # The firmware begins with an ELF header, so lintian takes it for a program.
  echo 'ovm: statically-linked-binary [usr/lib/ovm/uefi.fd]' | put usr/share/lintian/overrides/ovm
  # After 55-dm.rules, and before the rules that read its flags.
  put usr/lib/udev/rules.d/55-ovm.rules <Deploy/debian/ovm.rules
  for script in is-guest-disk hide-guest-disks; do put "usr/lib/ovm/$script" 755 <"Deploy/debian/$script"; done
  put usr/share/initramfs-tools/hooks/ovm 755 <Deploy/debian/initramfs-hook
  echo 'activate-noawait update-initramfs' | put DEBIAN/triggers
  put usr/lib/systemd/system/xen.service.d/ovm.conf <Deploy/debian/xen.conf
  put usr/lib/systemd/sleep.conf.d/ovm.conf <Deploy/debian/sleep.conf
  for target in reboot poweroff; do put "usr/lib/systemd/system/$target.target.d/ovm.conf" <Deploy/debian/shutdown.conf; done
  put etc/default/grub.d/zz-ovm.cfg <Deploy/debian/grub.cfg
  echo /etc/default/grub.d/zz-ovm.cfg | put DEBIAN/conffiles
  for script in postinst prerm postrm; do put "DEBIAN/$script" 755 <"Deploy/debian/$script"; done
}

# A witness has its own unit under the agent's name, which `ovm pool join` enables.
witness_files() {
  put usr/lib/systemd/system/ovm-agent.service <Deploy/ovm-witness.service
  for script in postinst prerm postrm; do put "DEBIAN/$script" 755 <"Deploy/debian/ovm-witness.$script"; done
}

compression=(-Zxz -z2)
# xz needs minutes for a debug program.
[ -z "${FOR_TESTS:-}" ] || compression=(-Zzstd -z1)
mkdir -p "$folder"
for package in ovm ovm-witness ovm-client; do
  root=$work/$package
  common_files
  [ $package = ovm-client ] || put usr/lib/ovm/update-packages 755 <Deploy/update-packages
  [ $package != ovm ] || server_files
  [ $package != ovm-witness ] || witness_files
  (cd "$root" && find usr -type f | sort | xargs md5sum) | put DEBIAN/md5sums
  sed -e "s|@VERSION@|$version|; s|@MAINTAINER@|$maintainer|; s|@SIZE@|$(installed_kibibytes)|" \
    -e "s/@LIBRARIES@/$libraries/; s|@LIBXL@|libxenmisc${xen#libxenlight.so.}|" "Deploy/debian/$package.control" | put DEBIAN/control
  # dpkg-deb would keep a time before that of the commit.
  find "$root" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
  # A pattern such as ovm_*.deb must find one file.
  rm -f "$folder/${package}_"*.deb
  dpkg-deb --root-owner-group "${compression[@]}" --build "$root" "$folder/${package}_${version}_amd64.deb" >/dev/null
  echo "$folder/${package}_${version}_amd64.deb: $(sed -n 's/^Installed-Size: //p' "$root/DEBIAN/control") KiB installed"
done
