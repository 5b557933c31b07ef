import { BatonError } from '../../../core/errors.ts';
import { failoverName } from '../../../core/failover/execution-names.ts';
import { formatDuty } from '../../../core/safety/watermark.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import {
  requireReleaseCustody,
  nodeLabel,
  parseValidator,
  parseFreeText,
  type Context,
} from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import { mayActAlone } from '../single-operator.ts';
import { toMoveResult, followExecution } from './failover.ts';
import type { moveJson } from './json.ts';

export interface LowerFloorOptions {
  readonly reason: string;
  readonly yes?: boolean;
  readonly wait: boolean;
}

/**
 * `baton lower-floor`: requests a lower starting watermark for the holder's term, when a halted
 * chain needs a vote that the watermark forbids. Assess verifies that, and an approver must
 * agree.
 */
export const lowerFloor = async (
  context: Context,
  name: string,
  options: LowerFloorOptions,
): Promise<CommandResult<typeof moveJson>> => {
  const { config } = await requireConfig(context, parseValidator(name));
  requireReleaseCustody(config);
  const reason = parseFreeText(options.reason, '--reason');
  const lease = await context.lease.read(config.id);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const floor = lease.watermark ? formatDuty(lease.watermark) : 'none';
  const isAlone = !options.yes && (await mayActAlone(context, config));
  const question = [
    `${nodeLabel(config, lease.holder)} signs nothing up to its starting watermark: ${floor}.`,
    'The previous holder may have signed one more vote that nobody has seen.',
    'If it did, and that vote is still published, the validator has signed twice, and the stake is at risk.',
    `Be sure that the previous holder is off for good, or that its disk is gone. ${isAlone ? 'You may approve this yourself, so nobody else checks it.' : 'Another person must approve.'}`,
    `Type ${config.id} to ask for it:`,
  ].join('\n');
  if (!options.yes && !(await context.confirm(question, config.id))) {
    throw new BatonError(
      'ApprovalInvalid',
      `the starting watermark of ${config.id} stays: it was not confirmed`,
      { reason: 'NotConfirmed', fix: `Type ${config.id} when asked, or give --yes.` },
    );
  }

  const execution = failoverName({
    validator: config.id,
    term: lease.term,
    episode: `lower-floor-${randomHex(4)}`,
  });
  const move = { validator: config.id, kind: 'failover', lowerFloor: true } as const;
  await context.requests.request({ want: 'move', execution, reason, move });
  const json = { validator: config.id, execution, status: 'RUNNING' };
  if (!options.wait) {
    return { lines: [`Started ${execution}.`], next: `baton explain ${execution}`, json };
  }
  context.output.progress(`Started ${execution}.`);
  return toMoveResult(config.id, execution, await followExecution(context, execution));
};
