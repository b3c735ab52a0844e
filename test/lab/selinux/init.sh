#!/bin/sh
# In place of machines/init.sh. No policy is loaded yet, so a new file would have no label: this only fills files of the image.
set -eu
export PATH=/usr/sbin:/usr/bin
tar --extract --file /dev/vdb --directory / --no-same-owner --touch --overwrite
modprobe virtio_net
ip -batch - <<CARDS
link set lo up
link set eth0 up
address add 10.99.0.1$number/24 dev eth0
CARDS
exec /sbin/init
