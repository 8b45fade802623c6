# The pause of every loop that waits, in Domain-0 and on this machine.

# give_way: sleeps four times as long as the last question took, 0.25 to 10 s. `asked` is the time at which that question began.
#
# A question costs an emulated server 0.1 to 1 s of its only CPU, and Domain-0 goes before the guests. With a fixed pause, a slow computer
# would do little else than answer. This way the questions take at most a fifth of the time.
give_way() {
  local pause=$(((${EPOCHREALTIME/[.,]/} - ${asked/[.,]/}) / 250))
  pause=$((pause < 250 ? 250 : pause > 10000 ? 10000 : pause))
  printf -v pause %d.%03d $((pause / 1000)) $((pause % 1000))
  sleep "$pause"
  asked=$EPOCHREALTIME
}
