/// The program of the guest, for the shell of BusyBox.
enum GuestScript {
    /// The first process.
    static let whole: String = "#!/bin/busybox sh\n\(boot)\n\(service)\n"

    /// Linux runs such a file when Xen asks the guest to end.
    static func ending(_ verb: String) -> String { "#!/bin/busybox sh\nexec /bin/busybox \(verb) -f\n" }

    private static let boot: String = #"""
        /bin/busybox mount -t proc proc /proc
        /bin/busybox --install -s /bin
        export PATH=/bin
        mount -t sysfs sys /sys
        mount -t devtmpfs dev /dev
        stty -echo
        for name in accept_ra router_solicitations accept_dad; do echo 0 >/proc/sys/net/ipv6/conf/default/$name; done
        for module in /modules/*; do [ ! -e "$module" ] || insmod "$module"; done
        disk=/dev/\#(GuestLayout.device) statistics=/sys/block/\#(GuestLayout.device)/stat cards=/sys/class/net work=/tmp
        echo "The guest of the self-test has booted."
        """#

    /// Answers the questions on the standard input. It needs the paths `disk`, `statistics`, `cards` and `work`.
    static let service: String = #"""
        read -r boot </proc/sys/kernel/random/boot_id
        boot=b${boot%%-*}
        kernel=$(uname -r)
        acknowledged=0 added=0 failures=0 pause=0 former=none writes= answered=

        # Sets `now`, in hundredths of a second. This clock goes on during a migration.
        clock() {
          read -r now _ </proc/uptime
          now=$((${now%.*} * 100 + 1${now#*.} - 100))
        }
        refuse() {
          result=refused=$1
          return 1
        }

        # Xen announces a disk some time before Linux has its device.
        find_disk() {
          while [ ! -e "$disk" ] && [ -e /sys/bus/xen/devices/vbd-51712 ]; do sleep 0.1; done
          [ -e "$disk" ] || refuse noDisk
        }
        read_mebibyte() { dd if="$disk" of="$work/piece" bs=1M skip="$1" count=1 iflag=direct 2>/dev/null; }
        # Prints a line for each block, up to the first empty MiB.
        print_blocks() {
          for piece in $(seq 0 \#(GuestLayout.blockMebibytes - 1)); do
            read_mebibyte "$piece" || return 1
            tr -d '\0' <"$work/piece" >"$work/text"
            [ -s "$work/text" ] || return 0
            cat "$work/text"
          done
        }
        # Sets `sound`, `fault` and `writer`.
        scan() {
          find_disk || return
          print_blocks | awk '
            BEGIN { sound = 0; fault = "none"; writer = "none" }
            fault != "none" { next }
            length($0) != \#(GuestLayout.blockBytes - 1) || NF != 3 || $1 !~ /^[0-9]+$/ || $1 < NR { fault = "damaged"; next }
            $1 > NR { fault = "lost"; next }
            $3 != writer { fault = "secondWriter"; next }
            $2 !~ /^b[0-9a-f]+$/ { fault = "damaged"; next }
            { sound = NR; writer = $2 }
            END { print sound, fault, writer }' >"$work/verdict" || refuse diskError || return
          read -r sound fault writer <"$work/verdict"
        }
        # Finds the end of the chain, before the first write of this boot.
        prepare() {
          [ $added = 0 ] || return 0
          scan || return
          [ "$fault" = none ] || refuse unsoundDisk || return
          acknowledged=$sound former=$writer
        }
        append() {
          [ $acknowledged -lt \#(GuestLayout.blockLimit) ] || return 1
          printf '%-\#(GuestLayout.blockBytes - 1)s\n' "$((acknowledged + 1)) $boot $former" >"$work/block"
          if ! dd if="$work/block" of="$disk" bs=\#(GuestLayout.blockBytes) seek=$acknowledged oflag=direct conv=notrunc,fsync 2>/dev/null
          then
            failures=$((failures + 1))
            return 1
          fi
          acknowledged=$((acknowledged + 1)) added=$((added + 1)) former=$boot
        }
        # The eighth number has the milliseconds of all writes and their flushes (Documentation/block/stat.rst of Linux).
        measure() {
          prepare || return
          read -r _ _ _ _ _ _ _ first _ <"$statistics"
          last=$first longest=0
          for _ in $(seq "$1"); do
            append || refuse diskError || return
            read -r _ _ _ _ _ _ _ spent _ <"$statistics"
            [ $((spent - last)) -le $longest ] || longest=$((spent - last))
            last=$spent
          done
          result="mean=$(((last - first) * 1000 / $1)) longest=$longest"
        }
        write_random() {
          dd if=/dev/urandom of="$work/piece" bs=1M count=1 iflag=fullblock 2>/dev/null &&
            dd if="$work/piece" of="$disk" bs=1M seek="$1" oflag=direct conv=notrunc,fsync 2>/dev/null
        }
        # digest FUNCTION COUNT: calls the function for each MiB behind the blocks.
        digest() {
          sum=$(for piece in $(seq \#(GuestLayout.blockMebibytes) $((\#(GuestLayout.blockMebibytes - 1) + $2))); do
            "$1" "$piece" && [ -s "$work/piece" ] && cat "$work/piece" || exit 1
          done | md5sum) || refuse diskError || return
          result=digest=${sum%% *}
        }

        # With this MTU, Linux splits no packet. So the bridges and the switches decide which size passes.
        raise_cards() {
          for card in "$cards"/eth*; do
            [ -e "$card" ] && read -r flags <"$card/flags" && [ $((flags & 1)) = 0 ] || continue
            ip link set "${card##*/}" mtu 65500
            ip link set "${card##*/}" up
          done
        }
        # echoes BYTES: the headers of IPv6 and ICMP have 48 bytes.
        echoes() {
          for _ in 1 2 3 4 5; do
            ping6 -c 1 -W 1 -s $(($1 - 48)) -I "$own" "$peer" >/dev/null && return
            # A new card has no address yet, and then ping fails at once.
            sleep 1
          done
          return 1
        }
        # reach OWN PEER MTU
        reach() {
          raise_cards
          own=$(grep -lx "$1" "$cards"/eth*/address 2>/dev/null) || refuse noInterface || return
          own=${own%/address}
          own=${own##*/}
          set -- "$3" ${2//:/ }
          peer=$(printf 'fe80::%02x%s:%sff:fe%s:%s%s' $((0x$2 ^ 2)) "$3" "$4" "$5" "$6" "$7")
          result=reach=nothing
          echoes 64 && result=reach=smallFrames && echoes "$1" && result=reach=allFrames
        }

        carry_out() {
          result=
          case $1 in
            status) return ;;
            reset) pause=0 ;;
            write) prepare && { append || refuse diskError; } && writes=yes pause=0 ;;
            rest) writes= ;;
            check) scan && result="sound=$sound fault=$fault writer=$writer added=$added" ;;
            measure) [ "$2" -ge 1 ] && [ "$2" -le 1000 ] || refuse unreadable && measure "$2" ;;
            fill) prepare && digest write_random "$2" ;;
            digest) find_disk && digest read_mebibyte "$2" ;;
            reach) reach "$2" "$3" "$4" ;;
            *) refuse unreadable ;;
          esac
          # The time of an order is no pause.
          clock
          before=$now
        }

        set -o pipefail
        raise_cards
        clock
        before=$now due=0
        while :; do
          # A timeout in the middle of a line would lose it. So an empty line announces a question.
          read -r -t 0.1 line && { [ -n "$line" ] || read -r -t 2 line; } || line=
          clock
          if [ $now -ge $due ]; then
            due=$((now + \#(Int(GuestLayout.interval / .milliseconds(10)))))
            [ -z "$writes" ] || append
            raise_cards
            clock
          fi
          [ $((now - before - 10)) -le $pause ] || pause=$((now - before - 10))
          before=$now
          case $line in *[!0-9a-z:\ ]*) continue ;; "ask "*" end") ;; *) continue ;; esac
          set -- $line
          if [ "$2" != "$answered" ]; then
            answered=$2
            shift 2
            carry_out "$@"
            answer="boot=$boot kernel=$kernel acknowledged=$acknowledged failures=$failures pause=$((pause * 10)) $result"
          fi
          printf '\nanswer %s %s end\n' "$answered" "$answer"
        done
        """#
}
