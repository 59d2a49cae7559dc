#!/bin/sh
# The wire from a device's program to the rack. SWITCH.state is 1 or 0; the rack carries out SWITCH.order, and then removes it.
cd /srv/rack || exit 1
order() { echo "$2" >"$1.new" && mv "$1.new" "$1.order"; }

# chassis_control of ipmi_sim: NODE get|set power [VALUE]
board() {
  [ "$3" = power ] || return 0
  if [ "$2" = set ]; then order "$1" "$4"; else echo "power:$(cat "$1.state")"; fi
}

# `pass_persist` of snmpd, for sPDUOutletControlEntry of APC: STRIP. With `pass`, snmpd would repeat an answer for 30 s.
# An empty line follows each `set`. The fence agent takes any answer but 1 as "off".
strip() {
  while read -r request; do
    if [ "$request" = PING ]; then
      echo PONG
    elif [ -n "$request" ]; then
      read -r oid
      [ "$request" != set ] || read -r _ value
      outlet "$1" "$request" "$oid" "$value"
    fi
  done
}

# STRIP get|getnext|set OID [VALUE]. Column 3 is 1 or 2 for on or off; 4 is the name.
outlet() {
  entry=.1.3.6.1.4.1.318.1.1.4.4.2.1
  number=${3##*.}
  case $2${3#"$entry"} in
    set.3.[12]) order "$1$number" $((2 - $4)) && echo DONE ;;
    set*) echo not-writable ;;
    get.3.[12]) printf '%s\ninteger\n%s\n' "$3" $((2 - $(cat "$1$number.state"))) ;;
    get.4.[12]) printf '%s\nstring\nOutlet %s\n' "$3" "$number" ;;
    getnext.4) outlet "$1" get "$entry.4.1" ;;
    getnext.4.1) outlet "$1" get "$entry.4.2" ;;
    *) echo NONE ;;
  esac
}

# libvirt's test driver answers from a file, and keeps no change. As with a real guest, the command returns when it has had its effect.
hypervisor() {
  /usr/bin/virsh --connect test:///srv/rack/guests.xml "$@" || return
  node=${2%-guest}
  case $1 in destroy) order "$node" 0 ;; start) order "$node" 1 ;; *) return 0 ;; esac
  while [ -e "$node.order" ]; do sleep 0.1; done
}

"$@"
