#!/usr/bin/env bash
# `apt-install.sh PACKAGE...` installs Debian packages for their programs only: their services start neither now nor at
# the next boot. Needs root. The test sets POLICY_RC_D.
set -euo pipefail
policy=${POLICY_RC_D:-/usr/sbin/policy-rc.d}
original=$policy.before-kafka-ha-exporter
forbidding=$'#!/bin/sh\n# Temporary, from kafka-ha-exporter. 101 forbids the start of a service.\nexit 101'

restore_policy() {
  if [ -f "$policy" ] && [ "$(<"$policy")" = "$forbidding" ]; then rm "$policy"; fi
  if [ -e "$original" ] || [ -L "$original" ]; then mv "$original" "$policy"; fi
}

# Debian enables a service even if the policy forbids its start.
disable_new_services() {
  command -v systemctl >/dev/null || return 0
  for package in "${new[@]}"; do
    for unit in $(dpkg-query --listfiles "$package" 2>/dev/null | grep -E '/systemd/system/[^/@]+\.service$'); do
      systemctl --quiet disable "${unit##*/}" || echo "${unit##*/} may start at the next boot" >&2
    done
  done
}

new=()
for package; do
  [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || new+=("$package")
done
apt-get update -qq

# A run that was killed has left its policy behind.
restore_policy
trap 'restore_policy; disable_new_services' EXIT
# With a trap, the shell waits for apt-get, so the policy holds until that has exited.
trap 'exit 1' HUP INT TERM
if [ -e "$policy" ] || [ -L "$policy" ]; then mv "$policy" "$original"; fi
echo "$forbidding" >"$policy"
chmod 755 "$policy"
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
