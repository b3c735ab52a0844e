#!/bin/sh
# The first program of every machine. It does what sets the machines apart, at a fraction of what network managers cost when emulated.
# Hosts then boot with systemd; the NFS server needs none.
# From the kernel's command line: `number`, which is 1 or 2 for a host, and 0 for the server; and `server=witness`
# if the server is a witness instead.
set -eu
export PATH=/usr/sbin:/usr/bin
# Its name and its SSH keys.
tar --extract --file /dev/vdb --directory / --no-same-owner --touch

mount -t proc proc /proc
mount -t sysfs sysfs /sys
modprobe virtio_net
# Cards: management; then heartbeat and storage on a host, or one for each host on the server.
ip -batch - <<CARDS
link set lo up
link set eth0 up
link set eth1 up mtu $((number == 0 ? 9000 : 1500))
link set eth2 up mtu 9000
address add 10.99.0.1$number/24 dev eth0
CARDS

if [ "$number" != 0 ]; then
  ip address add "10.99.1.1$number/24" dev eth1
  ip address add "10.99.2.1$number/24" dev eth2
  modprobe i6300esb
  exec /sbin/init
fi

for host in 1 2; do ip address add 10.99.2.10 peer "10.99.2.1$host" dev "eth$host"; done
[ "${server:-nfs}" = nfs ] || exec /sbin/init
hostname nas
mount -t tmpfs tmpfs /run
mkdir /run/sshd /run/rpc_pipefs
modprobe nfsd
mount -t nfsd nfsd /proc/fs/nfsd
mount -t rpc_pipefs sunrpc /run/rpc_pipefs
# No nfsdcld: this server never restarts, and whether the kernel finds that daemon in time is a race.
exportfs -r
# Debian's clients choose version 4.2, which needs neither rpcbind nor rpc.statd.
mkdir /run/rpcbind
rpcbind
rpc.statd
rpc.mountd
# The usual 90 s would add minutes to each failover in slow motion. These still outlast the fencing.
rpc.nfsd --lease-time 45
# It has had no clients that could reclaim locks. The kernel refuses to end a grace period that it has skipped.
echo Y >/proc/fs/nfsd/v4_end_grace || grep -q Y /proc/fs/nfsd/v4_end_grace
echo Y >/proc/fs/lockd/nlm_end_grace
exec /usr/sbin/sshd -D
