/**
 * The one program that the SSM agent's packages have. A registration replaces any earlier one, and
 * loses it even if SSM refuses the activation.
 * @param register a command that gets the arguments, and prints the new id.
 */
export const buildFakeAgent = (register: string): string => `#!/bin/sh -e
[ "$1" != -version ] || exec echo 'SSM Agent version: 3.3.3050.0'
[ "$1 $2 $3 $5 $7" = '-register -y -code -id -region' ]
mkdir -p /var/lib/amazon/ssm/Vault
cd /var/lib/amazon/ssm
: >Vault/RegistrationKey
id=$(${register} "$*")
echo "key of $id" >Vault/RegistrationKey
printf '{"ManagedInstanceID":"%s","Region":"%s"}' "$id" "$8" >registration
`;

/**
 * When the agent next gets credentials, after an outage that began with a failed renewal at 0. It
 * pauses for 2^n seconds and up to 20 more, but never for longer than its cap.
 */
export const findRenewalSecond = (outageSeconds: number, maxSleepSeconds = 1_800): number => {
  let second = 0;
  for (let failures = 0; second < outageSeconds; failures += 1) {
    second += Math.min(2 ** failures + 20, maxSleepSeconds);
  }
  return second;
};
