import { normalize } from '../../../chains/ethereum/node/clients/settings.ts';

/**
 * The read-only script that lists a machine's identity and its units' commands. Command lines,
 * variables and configuration files may hold secrets, so it prints only what a query names, and
 * replaces a value by `$` unless it has a harmless form. Each line is a tag, a space and a value.
 */

export interface ScriptQuery {
  /** Flags and settings whose values are wanted, without dashes. `rpc.port` is `port` in `[rpc]`. */
  readonly options: readonly string[];
  /** Those whose value is a name or a public key, which no form tells from a secret. */
  readonly identifiers?: readonly string[];
  /** Flags and settings of which only the presence is wanted. */
  readonly markers?: readonly string[];
  /** Extended regular expressions for whole subcommands, and for whole names of variables. */
  readonly words?: readonly string[];
  readonly variables?: readonly string[];
  /** Files to read in each folder that a command names, and in its user's hidden folders. */
  readonly files?: readonly string[];
}

const redaction = String.raw`
function listed(name, list) {
  name = tolower(name)
  gsub(/[-_.]/, "", name)
  return index(" " ENVIRON[list] " ", " " name " ")
}
function is_wanted(name) { return listed(name, "options") || listed(name, "identifiers") }
function redact(name, value) {
  gsub(/^["\047]|["\047]$/, "", value)
  if (value ~ /^\/[A-Za-z0-9_.\/@+-]*$/) return value
  if (length(name) == 1) return "$"
  if (match(value, /http:\/\/(127\.0\.0\.1|localhost):[0-9]+/)) return substr(value, RSTART, RLENGTH)
  if (value ~ /^(tcp:\/\/)?([0-9.]*:|localhost:|\[::\]:)?[0-9][0-9]?[0-9]?[0-9]?[0-9]?$/) return value
  if (value ~ /^0x[0-9a-fA-F]+$/ && length(value) == 42) return value
  if (listed(name, "identifiers") && value ~ /^[A-Za-z0-9:._-]+$/) return value
  return "$"
}`;

/**
 * Takes one word on each line, and prints nothing for a command without a wanted word. A line of a
 * script may be a list of flags or part of a variable, whose first plain word may be a secret and
 * is no program. A quoted path with a space arrives cut, so it counts as unknown.
 */
const selectArguments = String.raw`
function keep(word) { kept = kept "\narg " word }
program == "" && /^[^=]*=(\$?\(|"[^"]*$|\047[^\047]*$)/ { exit }
program != "" && /(^|=)["\047]\/[^"\047]*$/ { $0 = $0 "$" }
{ gsub(/^["\047]|["\047]$/, "") }
$0 == "" { next }
program == "" {
  if (/(^|\/)(sh|bash|env|exec|export)$/) { has_launcher = 1; next }
  if (/^-/ && !has_launcher) exit
  if (/^-|=/) next
  program = $0 ~ /^[A-Za-z0-9_.\/@+-]+$/ ? $0 : "$"
  next
}
flag != "" && !/^-/ { keep(flag "=" redact(name, $0)); flag = ""; next }
{ flag = "" }
match($0, /^--?[A-Za-z][A-Za-z0-9._-]*/) {
  given = substr($0, 1, RLENGTH)
  value = substr($0, RLENGTH + 2)
  name = given
  sub(/^-+/, "", name)
  if (is_wanted(name) && value == "") flag = given
  else if (is_wanted(name)) keep(given "=" redact(name, value))
  else if (listed(name, "markers")) keep(given "=$")
  next
}
$0 ~ "^(" ENVIRON["words"] ")$" { keep($0) }
/^\$/ { hidden = "\narg $" }
END { if (kept != "") print "arg " program kept hidden }`;

const selectVariables = String.raw`
{ sub(/^(export +|")/, "") }
$0 ~ "^(" ENVIRON["variables"] ")=" {
  name = substr($0, 1, index($0, "=") - 1)
  print "env " name "=" redact(name, substr($0, length(name) + 2))
}`;

/** Reads the simple settings of TOML, YAML and JSON. A name begins with that of its table. */
const selectSettings = String.raw`
function read_line(line) {
  sub(/^[ \t]*(- )?/, "", line)
  sub(/[ \t\r]*( #.*)?$/, "", line)
  if (line ~ /^\[[A-Za-z0-9._-]+\]$/) table = substr(line, 2, length(line) - 2) "."
  if (!match(line, /^"?[A-Za-z0-9._-]+"?[ \t]*[=:][ \t]*/)) return
  name = substr(line, 1, RLENGTH)
  value = substr(line, RLENGTH + 1)
  gsub(/["=: \t]/, "", name)
  if (value ~ /^[[{]*[{]$/ || (value == "[" && file ~ /\.json$/)) table = name "."
  else if (listed(table name, "markers")) print "setting " table name "=$"
  else if (is_wanted(table name)) print "setting " table name "=" redact(table name, value)
}
file !~ /\.json$/ { read_line($0); next }
{
  gsub(/[{]/, "{,")
  count = split($0, parts, /[,}]/)
  for (part = 1; part <= count; part++) read_line(parts[part])
}`;

/** The second half of a Solana keypair is its public key. */
const selectPublicKey = String.raw`
NF == 64 && /^\[[0-9,]+\]$/ {
  printf "keypair %s=%d", file, $33
  for (field = 34; field <= 64; field++) printf ",%d", $field
  print ""
}`;

/** Only local files count. The instance metadata service is never queried. */
const describeMachine = String.raw`
print_field() {
  read_file "$2" | grep -Eo "\"$3\" *: *\"[a-z0-9-]+\"" | sed -n "1s/.*\"\(.*\)\"/$1 \1/p"
}
print_line() { read_file "$2" | awk -v tag="$1" 'NR == 1 { print tag, $0 }'; }

print_field ssm-id /var/lib/amazon/ssm/registration ManagedInstanceID
print_field ssm-region /var/lib/amazon/ssm/registration Region
print_line vendor /sys/class/dmi/id/sys_vendor
print_line firmware /sys/class/dmi/id/bios_version
print_line asset-tag /sys/class/dmi/id/board_asset_tag
print_line instance-id /var/lib/cloud/data/instance-id
print_field cloud /run/cloud-init/instance-data.json 'cloud[-_]name'
print_field region /run/cloud-init/instance-data.json region
print_field account /run/cloud-init/instance-data.json accountId`;

const describeCommands = String.raw`
list_paths() { sed -n 's|^[^=]*=\(/.*[^/]\)/*$|\1|p' | sort -u; }

describe_file() {
  [ -f "$root$1" ] || return 0
  echo "file $1"
  # A genesis file may have gigabytes, and its chain id is near the start.
  case $1 in *.json) limit=65536 ;; *) limit=4000000 ;; esac
  read_file "$1" $limit | awk -v file="$1" "$redaction$select_settings" | awk '!seen[$0]++'
}

describe_files() {
  {
    printf '%s\n' "$1" | list_paths
    for folder in "$root$home"/.[a-z]*/; do printf '%s\n' "$home/$(basename "$folder")"; done
  } | sort -u | while read -r path; do
    case $path in *.toml | *.yaml | *.yml) describe_file "$path" ;; esac
    for name in $files; do describe_file "$path/$name"; done
  done
}

# A link may lead to the staked identity tomorrow.
describe_keypairs() {
  grep -E '(identity[a-z_]*| -i)=' | list_paths | while read -r path; do
    [ -L "$root$path" ] || read_file "$path" 4096 | tr -d ' \n' | awk -F, -v file="$path" "$select_public_key"
  done
}

locate_program() {
  case $1 in /*) echo "program $1"; return ;; esac
  printf '%s\n' "$2" | sed -n 's/^PATH=//p' | tr : '\n' | while read -r folder; do
    [ ! -f "$root$folder/$1" ] || { echo "program $folder/$1"; break; }
  done
}

# Takes its state and its variables, and reads its words.
describe_command() {
  arguments=$(awk "$redaction$select_arguments")
  [ -n "$arguments" ] || return 0
  found=$(printf '%s\n' "$arguments"; printf '%s\n' "$2" | awk "$redaction$select_variables")
  found=$(printf '%s\n' "$found"; describe_files "$found")
  printf 'command %s %s\nuser %s\nhome %s\n%s\n' "$1" "$unit" "$user" "$home" "$found"
  locate_program "$(printf '%s\n' "$arguments" | sed -n '1s/^arg //p')" "$2"
  printf '%s\n' "$found" | describe_keypairs
}

describe_running() {
  for pid in $({
    echo "$main_pid"
    read_file "/sys/fs/cgroup$group/cgroup.procs"
    read_file "/sys/fs/cgroup/systemd$group/cgroup.procs"
  } | sort -un | head -n 20); do
    read_file "/proc/$pid/cmdline" | tr '\0' '\n' |
      describe_command running "$(read_file "/proc/$pid/environ" | tr '\0' '\n')"
  done
}

strip_comments() { sed -E "s/^(([^\"'#]|\"[^\"]*\"|'[^']*')*[[:space:]])?#.*/\1/"; }

describe_installed() {
  start=$(printf '%s\n' "$start" | sed 's/.*argv\[\]=//; s/ ; ignore_errors=.*//' | tr ' ' '\n')
  printf '%s\n' "$start" | describe_command installed "$environment"
  printf '%s\n' "$start" | head -n 3 | grep ^/ | while read -r script; do
    read_file "$script" 100 | head -n 1 | grep -aq '^#!.*sh\b' || continue
    read_file "$script" | strip_comments | sed -e :join -e '/\\$/{N;s/\\\n/ /;bjoin' -e '}' |
      grep -E '^[[:space:]]*exec |^[^#]* --' | while read -r line; do
      printf '%s\n' "$line" | tr ' \t' '\n\n' | describe_command installed "$environment"
    done
  done
}`;

const describeUnits = String.raw`
describe_unit() {
  [ -n "$unit" ] && [ -n "$start" ] || return 0
  [ -n "$user" ] || user=root
  home=$(getent passwd "$user" | cut -d: -f6)
  [ -z "$group" ] || describe_running
  describe_installed
}

list_units() {
  systemctl list-units --type=service --all --plain --no-legend || true
  systemctl list-unit-files --type=service --no-legend || true
}

clear_unit() { unit='' user='' main_pid='' group='' start='' environment=''; }

clear_unit
{
  list_units | grep -Eo '^[^A-Za-z0-9]*[A-Za-z0-9][A-Za-z0-9@._-]*\.service' |
    sed 's/^[^A-Za-z0-9]*//' | grep -Ev '^(systemd-|baton-guard|user@)|@\.service$' | sort -u |
    xargs -r systemctl show -p Id,User,MainPID,ControlGroup,ExecStart,Environment,EnvironmentFiles || true
  echo
} | while IFS='=' read -r property value; do
  case $property in
    Id) unit=$value ;;
    User) user=$value ;;
    MainPID) main_pid=$value ;;
    ControlGroup) group=$value ;;
    ExecStart) start=$value ;;
    Environment) environment=$(printf '%s\n' "$environment"; printf '%s\n' "$value" | tr ' ' '\n') ;;
    EnvironmentFiles) environment=$(printf '%s\n' "$environment"; read_file "$(printf '%s\n' "$value" | sed 's/ (ignore_errors=.*//')") ;;
    '') describe_unit; clear_unit ;;
  esac
done`;

/** `BATON_INSPECT_ROOT` lets a test stand in for the machine's files. */
const preamble = `
export LC_ALL=C
root=\${BATON_INSPECT_ROOT:-}
read_file() { [ ! -f "$root$1" ] || head -c "\${2:-1000000}" "$root$1" 2>/dev/null || true; }`;

/** @param query undefined lists no units. */
export const buildInspectScript = (query: ScriptQuery | undefined): string => {
  if (query === undefined) return [preamble, describeMachine].join('\n');
  const { options, identifiers = [], markers = [], words = [], variables = [], files = [] } = query;
  const constants = {
    options: options.map(normalize).join(' '),
    identifiers: identifiers.map(normalize).join(' '),
    markers: markers.map(normalize).join(' '),
    words: words.join('|'),
    variables: variables.join('|'),
    files: files.join(' '),
    redaction,
    select_arguments: selectArguments,
    select_variables: selectVariables,
    select_settings: selectSettings,
    select_public_key: selectPublicKey,
  };
  const exports = Object.entries(constants).map(([name, value]) => `export ${name}='${value}'`);
  return [preamble, ...exports, describeMachine, describeCommands, describeUnits].join('\n');
};
