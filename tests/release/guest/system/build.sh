#!/usr/bin/env bash
# Builds the system of a guest from Debian's packages: a kernel and a root file system. It needs root.
#
#   build.sh ARCHITECTURE DIRECTORY
set -euo pipefail
architecture=$1 output=$2
here=$(dirname "$0")
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

packages=linux-image-cloud-$architecture,systemd-sysv,udev,dbus,ca-certificates,procps,redis-server,podman,crun
mmdebstrap --quiet --variant=apt --architectures="$architecture" --include="$packages" bookworm "$root"

install -m 644 "$here/tests.service" "$root/etc/systemd/system"
install "$here/run-tests.sh" "$root/usr/local/bin"
echo guest >"$root/etc/hostname"
echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
# Each test starts the services that it needs.
rm -f "$root"/etc/systemd/system/*.wants/{podman,redis,apt,dpkg,e2scrub,fstrim}*
ln -s ../tests.service "$root/etc/systemd/system/multi-user.target.wants"

mkdir -p "$output"
install -m 644 "$root"/boot/vmlinuz-* "$output/kernel"
rm -f "$output/root.img"
mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$root" "$output/root.img" 8G
