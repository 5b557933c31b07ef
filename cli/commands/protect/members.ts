import { withRetries } from '../../../adapters/aws/poll.ts';
import { TakeOuts } from '../../../adapters/aws/stores/take-outs.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import { hasSigningKey } from '../../../core/guard/member.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { readLastLane } from '../../operations/arbiter-lanes.ts';
import type { Context } from '../../operations/context.ts';
import { addMember } from '../../operations/gate/gate.ts';

/** Which nodes of an active-active validator are members, and which `baton protect` may add. */

export interface Members {
  readonly present: readonly NodeConfig[];
  /** They have never been members, or this command has taken them out. */
  readonly missing: readonly NodeConfig[];
  /** An operator has removed them, perhaps as compromised, so only an operator adds them again. */
  readonly removed: readonly NodeConfig[];
}

export const formatNames = (nodes: readonly NodeConfig[]): string =>
  formatList(nodes.map(({ name }) => name));

export const readMembers = async (context: Context, config: ValidatorConfig): Promise<Members> => {
  const takeOut = await new TakeOuts(context.table).read(config.id);
  const classify = async ({ id }: NodeConfig): Promise<keyof Members> => {
    const member = await context.members.read(config.id, id);
    if (!member) return 'missing';
    if (hasSigningKey(member)) return 'present';
    return takeOut?.node === id && takeOut.version === member.version ? 'missing' : 'removed';
  };
  const states = await Promise.all(config.nodes.map(classify));
  const list = (state: keyof Members): NodeConfig[] =>
    config.nodes.filter((_, index) => states[index] === state);
  return { present: list('present'), missing: list('missing'), removed: list('removed') };
};

export const isSigning = (report: NodeReport | undefined): boolean =>
  report?.signing === true && report.synced && report.distress === null;

/** All at once, because the validator may be down until the first of them signs. */
export const addMissingMembers = async (
  custodian: Context,
  config: ValidatorConfig,
): Promise<void> => {
  const { missing } = await withRetries(custodian, () => readMembers(custodian, config));
  await mapAll(missing, config.nodes.length, async ({ name }) => {
    await withRetries(custodian, () => addMember(custodian, config, name));
    custodian.output.progress(`${name} is a member of ${config.id}.`);
  });
};

/** @throws BatonError ArbiterClosed. */
export const requireNotClosed = async (
  context: Context,
  config: ValidatorConfig,
): Promise<void> => {
  if (config.custody !== 'gate' || (await readLastLane(context, config))?.phase !== 'closed')
    return;
  throw new BatonError(
    'ArbiterClosed',
    `the arbiter of ${config.id} is closed, so no node can sign for it again`,
    { fix: 'Finish leaving: docs/advanced.md#leave-active-active' },
  );
};
