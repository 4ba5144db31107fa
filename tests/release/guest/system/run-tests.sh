#!/bin/sh
# Runs in the guest at each boot. The second disk is a tar archive with the tests and their input.
exec >/dev/console 2>&1
mkdir -p /input && cd /input && { [ -e arguments ] || tar -xf /dev/nvme0n2; } && xargs -0 -a arguments ./tests
echo "the tests have exited with $?"
systemctl poweroff --force --force
