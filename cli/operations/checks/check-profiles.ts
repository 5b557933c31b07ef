import { findStackRole, type StackRole } from '../../../core/config/roles.ts';
import { BatonError } from '../../../core/errors.ts';
import { getPrincipalName } from '../../../core/safety/approval.ts';
import { endWithPeriod } from '../../../core/format.ts';
import type { Context } from '../context.ts';
import {
  findMfaSerial,
  findProfileMistake,
  listProfileNames,
  type Profile,
  type Profiles,
} from '../stack/credential-problems.ts';
import type { ProfileAccess } from '../stack/credentials.ts';
import { diagnose, fail, ok, type Diagnosis, type Finding } from './finding.ts';

/** Checks that the profiles on this machine can assume the stack's roles, before they are needed. */

type ProfileContext = Pick<Context, 'whoAmI' | 'ask' | 'stackReader' | 'profiles'>;

/** The account in the manual's examples, which a copied profile may still name. */
const exampleAccount = '123456789012';

const findProfileRole = (
  profile: Profile | undefined,
  home: { readonly account: string | undefined; readonly stack: string },
): StackRole | undefined => {
  const arn = profile?.['role_arn'];
  const account = arn === undefined ? profile?.['sso_account_id'] : arn.split(':')[4];
  const name = arn === undefined ? profile?.['sso_role_name'] : getPrincipalName(arn);
  return account === home.account || account === exampleAccount
    ? findStackRole(name, home.stack)
    : undefined;
};

const checkProfile = async (
  { ask, access }: { readonly ask: Context['ask']; readonly access: ProfileAccess },
  profiles: Profiles,
  name: string,
  role: StackRole,
): Promise<Diagnosis> => {
  if (name === access.inUse()) return ok(`Profile ${name} has the role ${role}, and is in use.`);
  const serial = findProfileMistake(profiles, name) ? undefined : findMfaSerial(profiles, name);
  const code =
    serial &&
    (await ask(`To test profile ${name}, enter a new MFA code from ${serial} (Enter skips):`));
  if (serial && !code) {
    return diagnose(
      'unchecked',
      `Profile ${name} needs an MFA code, so it was not tried.`,
      'At a terminal: baton doctor --all',
    );
  }
  try {
    const arn = await access.identify(name, code ?? undefined);
    return ok(`Profile ${name} has the role ${role}, as ${getPrincipalName(arn)}.`);
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    return fail(`The role ${role} is not available: ${endWithPeriod(error.message)}`, error.fix);
  }
};

/**
 * Tries each profile that names one of the stack's roles, one after the other. A profile that
 * needs an MFA code prompts for it at a terminal, and is `unchecked` anywhere else.
 * @param only limits the check to these roles.
 */
export const checkProfiles = async (
  context: ProfileContext,
  only?: readonly StackRole[],
): Promise<Finding[]> => {
  const { profiles: access, ask, stackReader } = context;
  if (!access) return [];
  const profiles = await access.read();
  const home = { account: (await context.whoAmI()).split(':')[4], stack: stackReader.stack };
  const findings: Finding[] = [];
  for (const name of listProfileNames(profiles)) {
    const role = findProfileRole(profiles[name], home);
    if (role === undefined || only?.includes(role) === false) continue;
    const diagnosis = await checkProfile({ ask, access }, profiles, name, role);
    findings.push({ check: 'profile', validator: null, node: null, ...diagnosis });
  }
  return findings;
};
