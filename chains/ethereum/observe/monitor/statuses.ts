import { shortenKey } from '../../../../core/format.ts';
import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition, ValidatorStatus } from '../../../../core/health/reading.ts';
import { readNumber } from '../../../shared/observe/health-memory.ts';
import { dayMs } from '../../../../core/safety/time.ts';
import type { Validator } from '../../protocol/beacon.ts';
import { describeKeys, formatSome, hasExited, listSlashed } from '../key-status.ts';
import { getEpochMs, type CheckContext, type SpecContext } from './check.ts';

/**
 * The keys' statuses. A slashing or an exit is final, so it alerts for a day and is then only shown.
 * Otherwise its open alert would hide the next one.
 */

const isPending = ({ status }: Validator): boolean => status.startsWith('pending');
const isExiting = ({ status }: Validator): boolean => status === 'active_exiting';

const getStatus = ({ keys, active, publicKeys }: CheckContext): ValidatorStatus => {
  if (active.length > 0) return 'active';
  if (keys.length === 0) return 'inactive';
  if (keys.some(isPending) || keys.length < publicKeys.length) return 'pending';
  return listSlashed(keys).length > 0 ? 'slashed' : 'exited';
};

interface EventCount {
  readonly isRecent: boolean;
  readonly memory: Readonly<Record<string, number>>;
}

/**
 * Tracks the epoch in which a count last rose. A lower count comes from a lagging node.
 * @param event.estimate the epoch of the last event, for the first reading.
 */
const trackEvents = (
  { memory, epoch, spec }: SpecContext,
  { name, count, estimate }: { name: string; count: number; estimate: number },
): EventCount => {
  const known = readNumber(memory, name);
  if (count === 0 && !known) return { isRecent: false, memory: { [name]: 0 } };
  let lastEpoch = readNumber(memory, `${name}At`) ?? epoch;
  if (known === undefined) lastEpoch = Math.min(epoch, estimate);
  else if (count > known) lastEpoch = epoch;
  return {
    isRecent: (epoch - lastEpoch) * getEpochMs(spec) < dayMs,
    memory: { [name]: Math.max(count, known ?? 0), [`${name}At`]: lastEpoch },
  };
};

export const checkSlashings = (context: SpecContext): Findings => {
  const { keys, publicKeys, spec } = context;
  const slashed = listSlashed(keys);
  const estimate = (slashed[0]?.validator.withdrawable_epoch ?? 0) - spec.slashingEpochs;
  const { isRecent, memory } = trackEvents(context, {
    name: 'slashed',
    count: slashed.length,
    estimate,
  });
  const Slashed: Condition = {
    severity: 'critical',
    message: `${describeKeys(slashed, publicKeys.length)} ${slashed.length === 1 ? 'has' : 'have'} been slashed.`,
    action:
      'Stop every validator client with these keys now, and find the second signer before you start one again.',
  };
  if (isRecent && slashed.length === 0) return { memory };
  return { conditions: { Slashed: isRecent ? Slashed : null }, memory };
};

export const checkExits = (context: SpecContext): Findings => {
  const { keys, publicKeys, epoch, spec } = context;
  const exiting = keys.filter(isExiting);
  const left = keys.filter((key) => hasExited(key) && !key.validator.slashed);
  const { isRecent, memory } = trackEvents(context, {
    name: 'exits',
    count: exiting.length + left.length,
    estimate: exiting.length > 0 ? epoch : epoch - Math.ceil(dayMs / getEpochMs(spec)),
  });
  const LeavingSet: Condition = {
    severity: 'warning',
    message: `${describeKeys(exiting, publicKeys.length)} ${exiting.length === 1 ? 'is' : 'are'} in the exit queue.`,
    action:
      'Keep signing until the exit. If you did not request it, check who has the signing keys and the withdrawal address.',
  };
  return { conditions: { LeavingSet: isRecent && exiting.length > 0 ? LeavingSet : null }, memory };
};

const describeNotInSet = (context: CheckContext): Condition | null => {
  const status = getStatus(context);
  if (status === 'active') return null;
  if (status === 'inactive') {
    return {
      severity: 'warning',
      message: `The chain does not know ${formatSome(context.publicKeys.map(shortenKey))}.`,
      action: 'Check publicKeys. A new deposit appears only after it has passed the deposit queue.',
    };
  }
  return status === 'pending'
    ? {
        severity: 'info',
        message: 'No key is active yet.',
        action: 'Have the validator client running before the activation.',
      }
    : {
        severity: 'info',
        message: 'Every key has exited or been slashed.',
        action: 'Remove the validator from validators.yaml.',
      };
};

export const checkStatus = (context: CheckContext): Findings => {
  const { keys, active, publicKeys } = context;
  const slashed = listSlashed(keys).length;
  const counts = {
    slashed,
    exiting: keys.filter(isExiting).length,
    exited: keys.filter((key) => hasExited(key) && !key.validator.slashed).length,
    pending: keys.filter(isPending).length,
    unknown: publicKeys.length - keys.length,
  };
  const others = Object.entries(counts).filter(([, count]) => count > 0);
  return {
    status: getStatus(context),
    conditions: { NotInSet: describeNotInSet(context) },
    gauges: { keys: publicKeys.length, activeKeys: active.length, slashedKeys: slashed },
    summary: [
      `${active.length} of ${publicKeys.length} keys active`,
      ...others.map(([name, count]) => `${count} ${name}`),
    ].join('; '),
  };
};
