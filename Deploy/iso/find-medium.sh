# Replaces the search of live-boot, which mounts each disk while it waits for the medium. That can replay the journal of a shared LUN.
find_livefs() {
  [ -b /dev/ovm-medium ] && check_dev null "$(readlink -f /dev/ovm-medium)"
}
