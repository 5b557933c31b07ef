import type { HybridActivation } from '../../../adapters/aws/deployment/machine-setup.ts';
import type { Site } from '../../../core/config/site.ts';
import { agentFiles, agentPackages, agentRetry } from '../../../core/guard/ssm-agent.ts';
import { quoteForShell } from '../../io/shell.ts';

/** The shell script that registers a machine outside EC2 with SSM. Operators paste it, too. */

export interface Registration extends Site {
  readonly activation: HybridActivation;
  /** The activation's name. SSM has no machine under it, unless `isKnownDead` is set. */
  readonly name: string;
  /** The caller has read the machine's present id, and this site does not know it. */
  readonly isKnownDead: boolean;
}

/** Without a profile of its own, the agent overwrites root's default AWS credentials. */
const profile = 'baton-ssm';
const settings = JSON.stringify({
  Profile: { ShareProfile: profile },
  Ssm: { CredentialRetryMaxSleepSeconds: agentRetry.maxSleepSeconds },
});

const mergeSettings = `python3 - "$settings" >"$settings.new" <<END || fail "Install python3, and check that $settings is JSON"
import json, sys
settings = json.load(open(sys.argv[1]))
profile = settings.setdefault("Profile", {})
profile["ShareCreds"] = True
if profile.get("ShareProfile", "") in ("", "default"): profile["ShareProfile"] = "${profile}"
settings.setdefault("Ssm", {})["CredentialRetryMaxSleepSeconds"] = ${agentRetry.maxSleepSeconds}
print(json.dumps(settings, indent=4))
END`;

/** Prints nothing on a machine without a registration. */
export const readIdScript = `grep -soE "mi-[0-9a-f]+" ${agentFiles.registration} || true`;

/**
 * It replaces only a registration that Baton made, and that SSM has dropped since. The agent loses
 * the old one even if the new one fails, so the script then puts it back.
 */
export const buildRegisterScript = (registration: Registration): string => {
  const { activation, account, region, name, isKnownDead } = registration;
  const { system, snap } = agentPackages;
  const site = `${account} ${region} `;
  const origin = `${site}${name};`;
  return `fail() { echo "$1" >&2; exit 1; }
read_id() { ${readIdScript}; }
agent=${system.program} unit=${system.unit}
[ -x "$agent" ] || agent=${snap.program} unit=${snap.unit}
[ -x "$agent" ] || fail "Install the SSM agent first"
old=$(read_id)
[ -z "$old" ] || grep -qsF "$old ${isKnownDead ? site : origin}" ${agentFiles.origin} ||
  fail "This machine is registered as $old. Give the node that id, account and region in validators.yaml. If that registration is dead, delete ${agentFiles.registration}"
settings=${agentFiles.settings}
mkdir -p "\${settings%/*}"
if [ ! -e "$settings" ]; then
  echo ${JSON.stringify(settings)} >"$settings"
elif ! grep -qxF ${JSON.stringify(settings)} "$settings"; then
  ${mergeSettings}
  mv "$settings.new" "$settings"
fi
saved=$(mktemp -d)
trap "rm -rf $saved; systemctl start $unit" EXIT
systemctl stop "$unit"
[ -z "$old" ] || tar -cPf "$saved/old.tar" ${agentFiles.registration} ${agentFiles.vault}
if ! "$agent" -register -y -code ${quoteForShell(activation.code)} -id ${quoteForShell(activation.id)} -region ${region} >"$saved/log" 2>&1; then
  [ -z "$old" ] || tar -xPf "$saved/old.tar"
  fail "$(tail -n 3 "$saved/log")"
fi
echo "$(read_id) ${origin}" >${agentFiles.origin}`;
};
