import Glibc
import NetworkPorts

/// The hotplug script of filtered interfaces. libxl runs it for the vif (`online`, `offline`) and for the tap of an emulated card (`add`,
/// `remove`).
struct PortHook {
    let paths: LinuxNetworks.Paths

    /// Writes the script, unless it is there.
    func install() throws(NetworkError) {
        if access(paths.script, X_OK) != 0 || WholeFile.read(paths.script) != text {
            try WholeFile.write(text, to: paths.script, mode: 0o700)
        }
    }

    private var text: String {
        #"""
        #!/bin/bash
        # Written by the ovm agent: see DESIGN.md of HostNetworks.
        export PATH='\#(paths.programs.joined(separator: ":"))'
        xen='\#(paths.bridgeScript)'
        export LC_ALL=C
        # Xen's script starts dozens of programs. It is needed only for the hooks of an administrator, which use its functions.
        has_hooks=
        for hook in "${xen%/*}"/vif-post.d/*.hook; do [ ! -x "$hook" ] || has_hooks=1; done

        fail() {
          xenstore-write "$XENBUS_PATH/hotplug-error" "${1:0:1000}" "$XENBUS_PATH/hotplug-status" error
          exit 1
        }
        # libxl sets both variables in both calls.
        case $1 in
          online | offline) port=$vif ;;
          add | remove) port=$INTERFACE ;;
        esac
        [[ $port =~ ^vif[0-9]+\.[0-9]+(-emu)?$ ]] || fail "The port '$port' cannot have a filter. Report this as a bug in ovm."
        table="netdev \#(PortRules.prefix)$port"
        deletion="table $table"$'\n'"delete table $table"

        if [[ $1 == offline || $1 == remove ]]; then
          # The port leaves the bridge before it loses its filter. The agent deletes a table that stays behind.
          [ -z "$has_hooks" ] || "$xen" "$@"
          status=$?
          ip -batch - <<<"link set dev $port down"$'\n'"link set dev $port nomaster" 2>/dev/null
          nft -f - <<<"$deletion"
          exit $status
        fi

        # The guest cannot write to the folder of the backend.
        values=$(xenstore-read "$XENBUS_PATH/mac" "$XENBUS_PATH/bridge")
        mac=${values%%$'\n'*}
        mac=${mac,,}
        bridge=${values#*$'\n'}
        [[ $mac =~ ^([0-9a-f]{2}:){5}[0-9a-f]{2}$ ]] || fail "xenstore has no MAC address or no bridge for $port. Retry."
        [[ $bridge != *[[:space:]\'\"]* ]] || fail "The bridge of $port has an invalid name. Start its virtual machine with ovm."
        file='\#(paths.rules)'/$mac.nft
        [ -s "$file" ] && rules=$(<"$file") || fail "The interface $mac has no filter on this server. Start its virtual machine with ovm."
        [ "${rules%%$'\n'*}" = "# bridge $bridge" ] \
          || fail "The filter of the interface $mac is not for the bridge $bridge. Start its virtual machine with ovm."
        # The agent ignores a port that is down. It goes up in the last step.
        shown=$(ip -batch - 2>&1 <<<"link set dev $port down alias 'ovm $mac $bridge'"$'\n'"link show dev $bridge") \
          || fail "$port cannot be prepared for the bridge $bridge (${shown%%$'\n'*}). Check the networks of this server."
        if [[ $rules == *'# vlan '* ]]; then
          # The VLAN devices go up and down with the port, and end with it.
          index=$(ip -o link show dev "$port")
          printf -v stem '\#(PortWiring.prefix)%x' "${index%%:*}"
          rules=${rules//\#(PortRules.stem)/$stem}
          while read -r _ _ tag master; do
            ip link delete dev "$stem.$tag" 2>/dev/null
            words=$(ip link add link "$port" name "$stem.$tag" address \#(PortWiring.address) master "$master" type vlan id "$tag" 2>&1) \
              || fail "$port cannot carry VLAN $tag ($words). Check that its network is ready on this server."
          done < <(grep '^# vlan ' <<<"$rules")
        fi
        words=$(nft -f - 2>&1 <<<"$deletion"$'\n'"${rules//\#(PortRules.port)/$port}") \
          || fail "The filter of $port cannot be loaded (${words%%$'\n'*}). Install nftables, and use Linux 5.16 or later."
        [ -z "$has_hooks" ] || exec "$xen" "$@"

        # libxl writes no MTU of 1500. A port with a small MTU would lower that of the bridge.
        mtu=$(xenstore-read "$XENBUS_PATH/mtu" 2>/dev/null) || { [[ $shown =~ \ mtu\ ([0-9]+) ]] && mtu=${BASH_REMATCH[1]}; }
        [ "$mtu" = 1500 ] || ip link set dev "$port" mtu "$mtu" || mtu=1500
        printf -v commands "link set dev $port %s\n" 'address \#(PortWiring.address)' "master $bridge" up
        words=$(ip -batch - 2>&1 <<<"$commands") \
          || fail "$port cannot join the bridge $bridge (${words%%$'\n'*}). Check the networks of this server."
        [ "$1" = online ] || exit 0
        numbers=${port#vif}
        exec xenstore-write "/local/domain/${numbers%.*}/device/vif/${numbers#*.}/mtu" "$mtu" "$XENBUS_PATH/hotplug-status" connected

        """#
    }
}
