#!/bin/sh
# `healthCommand` of an lnd node: the sync state of its bitcoind, on both holder and standby (lnd itself is down on a standby).
set -eu
info=$(bitcoin-cli getblockchaininfo)
printf '%s' "$info" | jq -ec '{synced: (.initialblockdownload | not), height: .blocks}'
