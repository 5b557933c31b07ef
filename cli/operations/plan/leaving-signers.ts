import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { readSigners, type Signer } from '../../../functions/queries/signers.ts';
import type { Context } from '../context.ts';

/**
 * No node that may sign leaves the configuration. Baton could then neither fence it, nor give it a
 * change of keys.
 */

interface Wording {
  /** Follows the node's name. */
  readonly reason: string;
  /** How the node loses its right to sign. */
  readonly step: string;
}

export const describeSigner = (validator: string, { role, name }: Signer): Wording => {
  if (role === 'member') {
    return { reason: 'is a member', step: `baton gate remove ${validator} ${name}` };
  }
  return role === 'holder'
    ? { reason: 'is the holder', step: `baton switchover ${validator}` }
    : { reason: 'is about to take over', step: `baton status ${validator}` };
};

const advice: Readonly<Record<Signer['role'], string>> = {
  holder: 'or switch over to another node first',
  candidate: 'until that move has ended',
  member: 'or end its membership first',
};

/** @throws BatonError HolderUnknown. */
export const requireSignersListed = async (
  context: Pick<Context, 'records' | 'lease'>,
  { before, after }: Readonly<Record<'before' | 'after', ValidatorConfig>>,
): Promise<void> => {
  const signers = await readSigners(context, { config: before, allowsPartial: true });
  const leaving = signers.find(({ id }) => !after.nodes.some((node) => node.id === id));
  if (!leaving) return;
  const { id, name, role } = leaving;
  const { reason, step } = describeSigner(after.id, leaving);
  throw new BatonError(
    'HolderUnknown',
    `${after.id}: ${name === id ? id : `${name} (${id})`} ${reason}, but would not be among the nodes`,
    { field: 'nodes', fix: `Keep ${id} in nodes, ${advice[role]}: ${step}` },
  );
};
