# Runs at each boot of the guest: sets up the network and the disks, and gives the host a shell.
set -e
[ ! -e /usr/sbin/policy-rc.d ] || rm /usr/sbin/policy-rc.d /etc/resolv.conf  # only for the chroot
: >>/etc/resolv.conf
ip -batch - <<END
address add 10.0.2.15/24 dev eth0
link set eth0 up
route add default via 10.0.2.2
END
mount -o ro /dev/vdb /mnt
[ ! -b /dev/vdc ] || mount --mkdir /dev/vdc /var/lib/skald
exec 3<>/dev/vport*p1
printf '\0\0' >&3  # an empty answer: the guest has booted
set -m             # otherwise the shell and its children would ignore SIGINT
HOME=/root SKALD_CONFIG=/etc/skald/skald.toml bash <&3 >&3 3>&- &
