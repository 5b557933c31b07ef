/** The roles for people. The stack names each `STACK-role`, as IAM role or as permission set. */

/** `operator` exists only with SingleOperator, and has the rights of the first three. */
export const stackRoles = ['requester', 'approver', 'custodian', 'deployer', 'operator'] as const;
export type StackRole = (typeof stackRoles)[number];

/** The roles that Baton assumes for an operator. */
export const workingRoles = ['requester', 'approver', 'custodian'] as const;
export type WorkingRole = (typeof workingRoles)[number];

export const approvingRoles = ['approver', 'operator'] as const;

export const findStackRole = (name: string | undefined, stack: string): StackRole | undefined =>
  stackRoles.find((role) => name === `${stack}-${role}`);

/** The name of a session's role. For IAM Identity Center, the name of its permission set. */
export const parseSessionRole = (arn: string): string | undefined =>
  /:assumed-role\/(?:AWSReservedSSO_)?([^/]+?)(?:_[0-9a-f]{16})?\/[^/]+$/.exec(arn)?.[1];

export const isIamUser = (arn: string): boolean => arn.includes(':user/');

/** True for a session of IAM Identity Center. */
export const isPermissionSet = (arn: string): boolean =>
  arn.includes(':assumed-role/AWSReservedSSO_');

/** The entries of `policy.approvers` for a role, whichever way its people sign in. */
export const listRoleApprovers = (stack: string, role: StackRole): string[] => [
  `role/${stack}-${role}`,
  `permission-set/${stack}-${role}`,
];

export const namesOperatorRole = (approvers: readonly string[], stack: string): boolean =>
  approvers.some((approver) => approver.endsWith(`/${stack}-operator`));
