import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { attemptId, nextTerm } from '../../core/safety/ids.ts';
import { reinstate as reinstateWrite } from '../../core/safety/lease.ts';
import { requireClosedBreaker } from '../queries/breaker.ts';
import { logVotes } from '../queries/recorded-votes.ts';
import { requireSameTable } from '../queries/table-identity.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import { reinstate as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { getApprovedLowering, withLowering } from './lower-floor.ts';
import { withHandover, requireStartingWatermark } from './starting-watermark.ts';

/**
 * Gives the current holder a new term. This is safe without proof, because the key was never
 * released to another node, either in this table or in one that it was restored from.
 */
export const reinstate: Task<
  typeof contract,
  'records' | 'lease' | 'chains' | 'keys' | 'approvals' | 'tableCheck'
> = async (input, deps, signal) => {
  const attempt = attemptId.parse(`${input.claim}/Reinstate/${input.term}`);
  const current = await deps.lease.read(input.validator, signal);
  const toOutput = (term: typeof input.term): z.input<typeof contract.output> => ({
    validator: input.validator,
    term,
    claim: input.claim,
    holder: input.holder,
    sentence: input.plan?.lower
      ? `${input.holder} has term ${term}.`
      : `Reinstated ${input.holder} in term ${term}: it could not be fenced and is alive.`,
  });
  if (current?.attempt === attempt) return toOutput(current.term);

  const lease = await requireOwnedLease(deps, input, signal);
  const { config } = await requireConfig(deps, input.validator, signal);
  const node = config.nodes.find(({ id }) => id === lease.holder);
  const vault = await deps.records.readVault(input.validator, signal);
  if (lease.holder !== input.holder || !node) {
    throw new BatonError(
      'StaleTerm',
      `${input.holder} is not the recorded active of term ${lease.term}`,
      { fix: `baton status ${input.validator}` },
    );
  }
  if (!vault) {
    throw new BatonError('KeyMissing', `no key of ${config.id} is sealed`, {
      fix: `baton seal ${config.id} --key-file FILE`,
    });
  }
  const reports = await requireSameTable(deps, { config, lease, relinquishes: true }, signal);
  await logVotes(deps, { lease, reports }, signal);

  const head = await deps.chains.getHead(config, signal);
  const lower = await getApprovedLowering(
    deps,
    { config, lease, plan: input.plan, approvalId: input.approvalId },
    signal,
  );
  const startingWatermark =
    lower?.to ??
    (await requireStartingWatermark(deps, { config, lease, head, candidate: undefined }, signal));

  // A reinstatement takes a term and releases a key, so the breaker applies.
  await requireClosedBreaker(deps, {}, signal);
  const sealed = await deps.keys.releaseTo(
    {
      vault,
      validator: input.validator,
      node: node.id,
      term: nextTerm(input.term),
      principal: node.principal,
    },
    signal,
  );
  const sealedWithHandover = lower
    ? withLowering(sealed, lease, lower)
    : await withHandover(deps, lease, sealed, signal);
  const next = await deps.lease.mustWrite(
    reinstateWrite(input, {
      holder: lease.holder,
      sealed: sealedWithHandover,
      watermark: startingWatermark,
      attempt,
    }),
    signal,
  );
  return toOutput(next.term);
};

export const handler = createHandler({ name: 'Reinstate', ...contract }, reinstate, {
  records: make.records,
  lease: make.lease,
  chains: make.chains,
  keys: make.keys,
  tableCheck: make.tableCheck,
  approvals: make.approvals,
  clock: make.clock,
  metrics: make.metrics,
});
