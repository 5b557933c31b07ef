#!/bin/sh
# `readinessCommand` of an lnd node: exits 0 while it is the leader, unlocked, and serves its channels.
set -eu
state=$(lncli state)
[ "$(printf '%s' "$state" | jq -er '.state')" = SERVER_ACTIVE ]
# The state comes from memory. The vantages make this call, which also needs the wallet and the database.
exec lncli getinfo >/dev/null
