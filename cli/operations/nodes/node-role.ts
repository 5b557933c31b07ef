import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { hasId, hasPrincipal } from '../../../core/config/draft.ts';
import { BatonError } from '../../../core/errors.ts';
import { maxValidatorsPerMachine } from '../../../core/guard/machine-limit.ts';
import { listPolicyOutputs } from '../draft/next-steps.ts';
import { type Admin, splitCommas } from './admin.ts';
import { loadTemplate } from './ejected.ts';
import { groupByMachine, type MachineEntries, type NodeEntry } from './entries.ts';
import { setupFailed } from './step.ts';

/**
 * Manages a node's role in the home account. Each machine has its own stack of the `node` template.
 */

/** The policies of a stack without the output ValidatorsPerMachine read this many tags. */
const maxValidatorsOfOlderStack = 4;

const stackName = ({ home }: Admin, { id }: NodeConfig): string => `${home.stack}-node-${id}`;

export const getNodeRole = (
  { home, stack }: Admin,
  { id }: NodeConfig,
): { role: string; principal: string } => {
  const name = `${stack.parameters['NodeRolePrefix']}${id}`;
  return {
    role: `arn:${home.partition}:iam::${home.account}:role/${name}`,
    principal: `arn:${home.partition}:sts::${home.account}:assumed-role/${name}/${id}`,
  };
};

/**
 * Whether the file names a role that an operator created by hand. Baton leaves such a role alone.
 */
export const hasOwnRole = (admin: Admin, node: NodeConfig): boolean =>
  hasPrincipal(node) && node.principal !== getNodeRole(admin, node).principal;

/** @throws BatonError ConfigInvalid. */
export const getPolicyArns = ({ stack }: Admin, config: ValidatorConfig): string[] =>
  listPolicyOutputs(config).map((output) => {
    const arn = stack.outputs[output];
    if (arn !== undefined) return arn;
    throw new BatonError(
      'ConfigInvalid',
      `the stack has no output ${output}, which ${config.id} needs`,
      { field: 'kmsKey', fix: 'Deploy the stack with that key in SigningKeyArns.' },
    );
  });

const requireWithinLimit = (
  { stack, home }: Admin,
  node: NodeConfig,
  validators: ReadonlySet<string>,
): void => {
  const max = Number(stack.outputs['ValidatorsPerMachine'] ?? maxValidatorsOfOlderStack);
  if (validators.size <= max) return;
  throw setupFailed(
    `${node.name} would serve ${validators.size} validators (${[...validators].join(', ')}), but stack ${home.stack} allows at most ${max} on one machine`,
    validators.size <= maxValidatorsPerMachine
      ? `Raise the limit to ${maxValidatorsPerMachine} with: baton upgrade.`
      : 'Use another machine, or take a validator off this one with baton node remove.',
  );
};

/**
 * Checks every machine before the first one is changed.
 * @throws BatonError SetupFailed if a role cannot name all of its machine's validators.
 */
export const requireRoomInRoles = async (
  admin: Admin,
  entries: readonly NodeEntry[],
): Promise<void> => {
  const managed = entries.filter(({ node }) => hasId(node) && !hasOwnRole(admin, node));
  for (const { node, configs } of groupByMachine(managed)) {
    const deployed = await admin.at().stacks.read(stackName(admin, node));
    const present = splitCommas(deployed?.parameters['Validators']);
    requireWithinLimit(admin, node, new Set([...present, ...configs.map(({ id }) => id)]));
  }
};

export const addToRole = async (admin: Admin, { configs, node }: MachineEntries): Promise<void> => {
  const { stacks } = admin.at();
  const { account, region } = admin.at(node);
  const { NodeRolePrefix, PermissionsBoundaryArn } = admin.stack.parameters;
  const before = (await stacks.read(stackName(admin, node)))?.parameters ?? {};
  const validators = new Set([
    ...splitCommas(before['Validators']),
    ...configs.map(({ id }) => id),
  ]);
  requireWithinLimit(admin, node, validators);
  const policies = new Set([
    ...splitCommas(before['PolicyArns']),
    ...configs.flatMap((config) => getPolicyArns(admin, config)),
  ]);
  await stacks.deploy(stackName(admin, node), loadTemplate(admin.ejected.folder, 'node'), {
    NodeId: node.id,
    NodeAccount: account,
    NodeRegion: region,
    Validators: [...validators].join(),
    PolicyArns: [...policies].join(),
    NodeRolePrefix,
    PermissionsBoundaryArn,
  });
};

/** The role is deleted with its last validator. @returns the validators that it still serves. */
export const removeFromRole = async (
  admin: Admin,
  { configs, node }: MachineEntries,
): Promise<string[]> => {
  const { stacks } = admin.at();
  const name = stackName(admin, node);
  const remaining = splitCommas((await stacks.read(name))?.parameters['Validators']).filter(
    (id) => !configs.some((config) => config.id === id),
  );
  if (remaining.length === 0) await stacks.delete(name);
  else await stacks.setParameter(name, 'Validators', remaining.join());
  return remaining;
};
