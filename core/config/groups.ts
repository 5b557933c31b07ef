import { BatonError } from '../errors.ts';
import { requireLiteral } from './normalize.ts';
import { policy, type ValidatorConfig, type ValidatorsFile } from './config.ts';

/**
 * Replaces each `group/NAME` with its members. Plans and approvals list the members, so a later
 * change to a group never changes who may decide a pending request.
 * @throws BatonError ConfigInvalid.
 */
export const expandGroups = (
  config: ValidatorConfig,
  groups: ValidatorsFile['groups'] = {},
): ValidatorConfig => {
  const field = `${config.id}.policy.approvers`;
  const expand = (approver: string): string[] => {
    if (!approver.startsWith('group/')) return [approver];
    const name = approver.slice('group/'.length);
    const members = Object.hasOwn(groups, name) ? groups[name] : undefined;
    if (members === undefined) {
      throw new BatonError(
        'ConfigInvalid',
        `${config.id}: "${approver}" matches nobody: the file has no such group`,
        {
          field,
          fix: 'List its members under groups, at the top of the file. Baton cannot see IAM groups.',
        },
      );
    }
    for (const member of members) requireLiteral(member, ['groups', name]);
    return members;
  };
  if (!config.policy.approvers.some((approver) => approver.startsWith('group/'))) return config;
  const approvers = [...new Set(config.policy.approvers.flatMap(expand))];
  if (!policy.shape.approvers.safeParse(approvers).success) {
    throw new BatonError(
      'ConfigInvalid',
      `${config.id}: its groups hold ${approvers.length} approvers: expected at most 50`,
      {
        field,
        fix: 'Name a role or a permission set instead of individuals.',
      },
    );
  }
  return { ...config, policy: { ...config.policy, approvers } };
};
