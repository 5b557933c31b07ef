#!/bin/sh
# The state check of an lnd node (`stateCheckCommand`): exits 0 only if a second lnd on the same channels cannot lose funds.
# usage: lnd-state-check.sh GUARD_FILE LND_CONF [UNIT [ETCD_CLUSTER_ID]]
# Needs jq, systemctl, etcdctl, and psql if the state is in postgres. It only reads.
set -eu

refuse() {
  printf 'LndUnsafe: %s\n' "$1" >&2
  exit 1
}

if [ $# -lt 2 ] || [ $# -gt 4 ]; then refuse 'usage: lnd-state-check.sh GUARD_FILE LND_CONF [UNIT [ETCD_CLUSTER_ID]]'; fi
guard=$1 conf=$2 unit=${3:-lnd.service} cluster=${4:-}
[ -r "$guard" ] || refuse "$guard cannot be read"
[ -r "$conf" ] || refuse "$conf cannot be read"

# The last value of an option in lnd.conf; empty when it is not set. An option without a value is true.
option() {
  sed -n 's/^[[:space:]]*'"$(printf '%s' "$1" | sed 's/\./\\./g')"'[[:space:]]*\(=[[:space:]]*\(.*[^[:space:]]\)\)\{0,1\}[[:space:]]*$/\2 /p' "$conf" | tail -n 1 | sed 's/^ $/true/; s/ $//'
}
is_on() { [ "$(option "$1")" = true ] || [ "$(option "$1")" = 1 ]; }

# Only the wallet's password moves; the state stays in a store that all nodes share. Two concurrent signers are never safe here.
kind=$(jq -er '.chain.kind' "$guard") || refuse "$guard names no chain"
[ "$kind" = systemd ] || refuse "chain.kind is $kind: expected systemd"
custody=$(jq -r '.custody // "release"' "$guard")
[ "$custody" = release ] || refuse "custody is $custody: expected release, because two signers on one channel lose funds"
key_dir=$(jq -er '.paths.keyDir' "$guard") || refuse "$guard names no folder of keys"
password=$(option wallet-unlock-password-file)
[ "$password" = "$key_dir/key" ] || refuse "wallet-unlock-password-file is ${password:-not set}: expected $key_dir/key, or a node unlocks its wallet without the guard"

# Options in the unit override lnd.conf.
started=$(systemctl show -p ExecStart "$unit") || refuse "systemd does not tell of $unit"
case $started in
  *--db.* | *--cluster.* | *--wallet-unlock* | *--noseedbackup*) refuse "$unit passes options of db, cluster or wallet: write them into $conf" ;;
  *lnd*) ;;
  *) refuse "$unit does not start lnd" ;;
esac

backend=$(option db.backend)
case ${backend:-bolt} in
  postgres | etcd) ;;
  *) refuse "db.backend is ${backend:-bolt}: expected postgres or etcd, because a channel state in a file is not there on the other node" ;;
esac
lnd_dir=$(option lnddir)
left=$(find "${lnd_dir:-$(dirname "$conf")}" \( -name channel.db -o -name channel.sqlite \) -type f 2>/dev/null | head -n 1)
[ -z "$left" ] || refuse "$left is a channel state in a file: move it away once it is migrated"

is_on cluster.enable-leader-election || refuse 'cluster.enable-leader-election is not set: lnd itself must refuse to be the second one'

# lnd elects its leader only through etcd, wherever its state is.
host=$(option db.etcd.host)
[ -n "$host" ] || refuse 'db.etcd.host is not set: lnd elects its leader in etcd'
if is_on db.etcd.disabletls; then
  set -- --endpoints="$host"
else
  set -- --endpoints="$host" --insecure-transport=false
  [ -z "$(option db.etcd.cert_file)" ] || set -- "$@" --cert="$(option db.etcd.cert_file)" --key="$(option db.etcd.key_file)"
  if is_on db.etcd.insecure_skip_verify; then set -- "$@" --insecure-skip-tls-verify; fi
fi
user=$(option db.etcd.user)
# Every user of the machine can read a command's arguments.
[ -z "$user" ] || { ETCDCTL_USER="$user:$(option db.etcd.pass)" && export ETCDCTL_USER; }
etcdctl "$@" endpoint health >/dev/null 2>&1 || refuse "etcd at $host is not well"
# An etcd that was restored from a snapshot is another cluster. jq would round the number.
if [ -n "$cluster" ]; then
  found=$(etcdctl "$@" endpoint status --write-out=fields 2>/dev/null | sed -n 's/^"ClusterID" : //p' | sort -u)
  [ "$found" = "$cluster" ] || refuse "etcd at $host is cluster ${found:-unknown}: expected $cluster, because a copy may hold an old channel state"
fi
[ "$backend" = postgres ] || exit 0

dsn=$(option db.postgres.dsn)
[ -n "$dsn" ] || refuse 'db.postgres.dsn is not set'
ask() {
  psql --no-psqlrc --tuples-only --no-align --dbname="$dsn" --command="$1" 2>/dev/null || refuse 'postgres gives no answer'
}
in_recovery=$(ask 'select pg_is_in_recovery()')
[ "$in_recovery" = f ] || refuse 'postgres is a replica, which may be behind'
commit=$(ask 'show synchronous_commit')
case $commit in
  on | remote_apply) ;;
  *) refuse "synchronous_commit is $commit: a state that lnd has sent to its peer may be lost" ;;
esac
late=$(ask "select count(*) from pg_stat_replication where sync_state = 'async'")
[ "$late" = 0 ] || refuse "postgres has $late replicas that may be behind: an old channel state loses the channel"
others=$(ask "select count(*) from pg_stat_activity where datname = current_database() and backend_type = 'client backend' and pid <> pg_backend_pid()")
[ "$others" = 0 ] || refuse "$others other clients are connected to the channel state: another lnd is up, or has not been cut off"
