import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  findFreeze,
  isOperatorStop,
  createOperatorStop,
  type Frozen,
  frozenEffectMessage,
  suspicion,
  formatFrozen,
} from '../../../core/failover/limits/breaker.ts';
import { parseWith } from '../../../core/parse.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { readFreeze } from '../../../functions/queries/breaker.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { readFreeText } from '../../operations/free-text.ts';
import { formatHourlyLimits, readHourlyLimits } from '../../operations/hourly-limit.ts';
import { liftHourlyLimit } from './lift.ts';
import type { breakerJson } from './json.ts';
import { endWithPeriod, formatNext } from '../../../core/format.ts';

export interface BreakerOptions {
  /** The number of the newest suspicion that the operator has investigated, as typed. */
  readonly clear?: string;
  /** Stops every failover. */
  readonly trip?: boolean;
  /** A validator whose chain gets its hourly limit lifted. */
  readonly lift?: string;
  readonly liftFleet?: boolean;
  readonly reason?: string;
}

const formatNextSteps = ({ open, last }: Frozen): string[] => {
  if (last === null) return [];
  const onlyStops = open.length > 0 && open.every(isOperatorStop);
  return onlyStops
    ? [`  to let failovers start again: baton breaker --clear ${last}`]
    : [
        '  first: docs/runbooks/TwoSignersSuspected.md, for each validator named; check on the chain what was signed',
        `  then:  baton breaker --clear ${last}`,
      ];
};

const maxConcurrency = 20;

/**
 * Validators whose holder is fenced or being fenced. They stay that way while the breaker is open.
 * @returns null if not every lease can be read.
 */
const findInterruptedFailovers = async ({
  records,
  lease,
}: Context): Promise<readonly string[] | null> => {
  const fleet = await records.readFleet().catch(logAndReturn('Reading the fleet', null));
  if (fleet === null) return null;
  const leases = await mapConcurrently(fleet, maxConcurrency, (validator) =>
    lease
      .read(validator)
      .then(
        (found) => ({ validator, phase: found?.phase ?? null }),
        logAndReturn(`Reading the lease of ${validator}`, null),
      ),
  );
  if (leases.includes(null)) return null;
  return leases.flatMap((entry) =>
    entry?.phase === 'FENCING' || entry?.phase === 'FENCED' ? [entry.validator] : [],
  );
};

const formatInterrupted = (halfway: readonly string[] | null, frozen: boolean): string[] => {
  if (halfway === null) {
    return ['Not every lease could be read: baton status shows which validators are not signing.'];
  }
  if (halfway.length === 0) return [];
  return [
    `Nobody signs for ${halfway.join(', ')}: the holder is fenced, or is being fenced, and no other node has received the key.`,
    'Once the breaker is closed, Baton finishes such a move, unless it was started only to fence the holder.',
    ...halfway
      .map((validator) => `baton failover ${validator}`)
      .map((command) => (frozen ? `  after the stop: ${command}` : formatNext(command))),
  ];
};

const show = async (context: Context): Promise<CommandResult<typeof breakerJson>> => {
  const frozen = await readFreeze(context);
  const { clearance } = await context.records
    .readBreaker()
    .catch(logAndReturn('Reading the breaker’s history', { clearance: undefined }));
  const limits = await readHourlyLimits(context);
  const history = (clearance?.history ?? []).map(
    ({ through, by, reason, atMs }) =>
      `  cleared through ${through} by ${by}, ${formatUtc(atMs)}: ${reason}`,
  );
  const lines =
    frozen === null
      ? ['The breaker is closed: failovers may start.']
      : [...formatFrozen(frozen).slice(0, 1), ...formatNextSteps(frozen)];
  const open = frozen?.open ?? [];
  return {
    lines: [...lines, ...history, ...formatHourlyLimits(limits)],
    json: {
      frozen: frozen !== null,
      sentence: frozen?.sentence ?? null,
      open: open.filter((entry) => !isOperatorStop(entry)),
      stops: open
        .filter(isOperatorStop)
        .map(({ number, by, what, atMs }) => ({ number, by, reason: what, atMs })),
      last: frozen?.last ?? null,
      cleared: clearance?.history ?? [],
      ...limits,
    },
  };
};

/**
 * The operator must name the newest suspicion that `baton breaker` showed, so that one raised since
 * then is not cleared unseen.
 */
const clear = async (
  context: Context,
  number: string,
  givenReason: string | undefined,
): Promise<CommandResult<typeof breakerJson>> => {
  const reason = await readFreeText(context, givenReason, {
    option: '--reason',
    question: 'What did you find, and why is it safe now?',
  });
  const record = await context.records.readBreaker();
  const frozen = findFreeze(record);
  if (frozen?.last === undefined || frozen.last === null || String(frozen.last) !== number) {
    throw new BatonError(
      'BreakerChanged',
      `${number} is not the newest open suspicion: ${frozen?.sentence ?? 'the breaker is closed'}`,
      {
        field: '--clear',
        fix: 'baton breaker',
      },
    );
  }
  const by = await context.whoAmI();
  if (
    !(await context.records.clearBreaker(record, {
      through: frozen.last,
      by,
      reason,
      atMs: context.clock.epochMs(),
    }))
  ) {
    throw new BatonError('BreakerChanged', 'somebody else cleared it in the meantime', {
      fix: 'baton breaker',
    });
  }
  const after = await readFreeze(context);
  const halfway = await findInterruptedFailovers(context);
  return {
    lines: [
      `Cleared through ${frozen.last} by ${by}: ${reason}`,
      ...(after === null
        ? ['The breaker is closed: failovers may start.', formatNext('baton status')]
        : formatFrozen(after)),
      ...formatInterrupted(halfway, after !== null),
    ],
    json: { frozen: after !== null, cleared: frozen.last, by, reason, halfway },
  };
};

/** A longer reason would make the stored item unreadable. */
const stopReasonSchema = suspicion.shape.what;

/** @returns whether the alert was sent. */
const notifyStop = ({ requests }: Context): Promise<boolean> =>
  requests
    .request({ want: 'tell-stop' })
    .then(() => true, logAndReturn('Sending the alert', false));

/**
 * Stops all failovers with one write. Every function on the way to a key release reads that item.
 */
const trip = async (
  context: Context,
  givenReason: string,
): Promise<CommandResult<typeof breakerJson>> => {
  const reason = parseWith(stopReasonSchema, givenReason, {
    what: '--reason',
    code: 'InputInvalid',
    fix: 'Shorten --reason.',
  });
  const by = await context.whoAmI();
  const isNew = await context.records
    .suspect(createOperatorStop({ by, reason, atMs: context.clock.epochMs() }))
    .catch((error: unknown) => {
      // An unreadable breaker record already stops everything.
      if (error instanceof BatonError && error.code === 'LeaseInvalid') return false;
      throw error;
    });
  const frozen = await readFreeze(context);
  if (frozen === null) {
    throw new BatonError('BreakerChanged', 'somebody has cleared the stop already', {
      fix: 'baton breaker',
    });
  }
  const notified = isNew && (await notifyStop(context));
  const halfway = await findInterruptedFailovers(context);
  return {
    lines: [
      ...(isNew ? [] : ['All failovers were already stopped.']),
      `${endWithPeriod(frozen.sentence)} ${frozenEffectMessage}`,
      ...(notified || !isNew ? [] : ['No alert was sent. Tell the on-call engineer.']),
      ...formatInterrupted(halfway, true),
      ...formatNextSteps(frozen),
    ],
    json: {
      frozen: true,
      stopped: isNew,
      last: frozen.last,
      sentence: frozen.sentence,
      by,
      reason,
      told: notified,
      halfway,
    },
  };
};

/** `baton breaker`: shows, trips or clears the breaker, or lifts an hourly limit. */
export const breaker = (
  context: Context,
  options: BreakerOptions,
): Promise<CommandResult<typeof breakerJson>> => {
  const { clear: number, lift: validator, reason } = options;
  const modes = [
    number !== undefined && '--clear',
    options.trip === true && '--trip',
    validator !== undefined && '--lift',
    options.liftFleet === true && '--lift-fleet',
  ].filter(Boolean);
  if (modes.length > 1) {
    throw new BatonError(
      'InputInvalid',
      `${modes.join(' and ')} were given: expected one of them`,
      { field: String(modes[1]), fix: 'Give one.' },
    );
  }
  if (number !== undefined) return clear(context, number, reason);
  if (options.trip === true) return trip(context, reason ?? 'no reason was given');
  if (validator !== undefined) return liftHourlyLimit(context, validator, reason);
  if (options.liftFleet === true) return liftHourlyLimit(context, null, reason);
  return show(context);
};
