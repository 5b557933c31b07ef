import type { z } from 'zod';
import { createHash } from 'node:crypto';
import { findNodeSite } from '../../core/config/site.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import { encodeWatermark } from '../../core/safety/watermark.ts';
import { getNodeName } from '../../core/view/format.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import { rejoin as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { runDocument } from './run-document.ts';

const waitMs = durationMs(45_000);
const downInstanceStates: readonly string[] = [
  'stopping',
  'stopped',
  'shutting-down',
  'terminated',
];

/**
 * The bounds for the node's own watermark: at least what the fence command read there, and at most
 * the term's starting watermark.
 */
const getWatermarkBounds = (
  { evidence, watermark }: Lease,
  node: NodeId,
): { Least: string; Most: string } => {
  const provenWatermark =
    evidence?.kind === 'stopped' && evidence.node === node ? evidence.watermark : undefined;
  return {
    Least: provenWatermark ? encodeWatermark(provenWatermark) : 'none',
    Most: watermark ? encodeWatermark(watermark) : 'none',
  };
};

const endQuarantine = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  { validator, term }: Lease,
  node: NodeId,
  signal: AbortSignal,
) => {
  const record = await records.readQuarantine(validator, node, signal);
  if (record === undefined || record.ended || record.term > term) return;
  const ended = {
    by: 'rejoin',
    reason: 'The node verified its state and its guard runs.',
    atMs: clock.epochMs(),
  };
  await records.writeQuarantine(validator, node, { ...record, ended }, signal);
};

/**
 * Tells the old holder to become a standby. An unreachable node stays fenced, which is safe and
 * does not fail the failover.
 */
export const rejoin: Task<
  typeof contract,
  'clock' | 'records' | 'lease' | 'power' | 'rejoinCommand'
> = async (input, deps, signal, remainingMs) => {
  const lease = await requireOwnedLease(deps, input, signal);
  const quarantined = (reason: string): z.input<typeof contract.output> => ({
    state: 'quarantined',
    sentence: `${input.node} stays in quarantine: ${reason}. Repair it by hand, then: baton readmit ${input.validator} ${input.node}`,
  });
  if (lease.holder === input.node) return quarantined('it is the holder itself');
  const { config } = await requireConfig(deps, input.validator, signal);
  const node = config.nodes.find(({ id }) => id === input.node);
  if (!node) return quarantined('it is not a node of this validator any more');
  const site = findNodeSite(config, input.node);
  if (
    node.power === true &&
    downInstanceStates.includes(await deps.power.state(input.node, signal, site))
  ) {
    return quarantined('it is powered off');
  }

  const buildNonce = (attempt: number): string =>
    createHash('sha256')
      .update(
        [
          'rejoin',
          input.validator,
          input.term,
          input.claim,
          ...(attempt === 0 ? [] : [attempt]),
        ].join('/'),
      )
      .digest('hex')
      .slice(0, 32);
  const send = (attempt: number): Promise<string> =>
    deps.rejoinCommand.sendOnce(
      {
        node: input.node,
        site,
        validator: input.validator,
        term: input.term,
        nonce: buildNonce(attempt),
        extraParameters: getWatermarkBounds(lease, input.node),
      },
      signal,
    );
  try {
    const result = await runDocument({
      clock: deps.clock,
      send,
      result: (commandId) =>
        deps.rejoinCommand.result({ commandId, node: input.node, site }, signal),
      // A node that refuses because of its record or the term would refuse every retry too.
      isFinal: (outcome) =>
        outcome.outcome === 'failed' && (outcome.code ?? 'Refused') !== 'Refused',
      limitMs: Math.min(waitMs, remainingMs()),
      signal,
    });
    if (result.outcome === 'pending') return quarantined('no answer');
    if (result.outcome !== 'done') return quarantined(result.reason);
    await endQuarantine(deps, lease, input.node, signal);
    return {
      state: 'rejoined',
      sentence: `${getNodeName({ config }, input.node)} is a standby again.`,
    };
  } catch (error) {
    return quarantined((error as Error).message);
  }
};

export const handler = createHandler({ name: 'Rejoin', ...contract }, rejoin, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  power: () => make.power('rejoin'),
  rejoinCommand: make.rejoinCommand,
  metrics: make.metrics,
});
