import { BatonError } from '../../core/errors.ts';
import {
  frozenBy,
  isStop,
  stopBy,
  type Frozen,
  whileFrozen,
  suspicion,
} from '../../core/failover/breaker.ts';
import { parseWith } from '../../core/parse.ts';
import { utcOf } from '../../core/safety/time.ts';
import { readFreeze } from '../../functions/queries/breaker.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Context } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { wordsFor } from '../stated.ts';
import { chainLines, lift, readChains } from './held-back.ts';

export interface BreakerOptions {
  /** The newest suspicion that was looked into, as it was typed. */
  readonly clear?: string;
  /** Stops every failover. */
  readonly trip?: boolean;
  /** A validator of the chain whose failovers may all start. */
  readonly lift?: string;
  readonly reason?: string;
}

/** For `baton status`: nothing while the breaker is closed. */
export const frozenLines = (frozen: { readonly sentence: string } | null): string[] =>
  frozen === null ? [] : [`${frozen.sentence} ${whileFrozen}`, '  next: baton breaker'];

const nextLines = ({ open, last }: Frozen): string[] => {
  if (last === null) return [];
  const onlyStops = open.length > 0 && open.every(isStop);
  return onlyStops
    ? [`  to let failovers start again: baton breaker --clear ${last}`]
    : [
        '  first: docs/runbooks/TwoSignersSuspected.md, for each validator named; check on the chain what was signed',
        `  then:  baton breaker --clear ${last}`,
      ];
};

const mostAtOnce = 20;

/**
 * Validators whose holder is fenced, or is being fenced: a freeze leaves them so. Null when nobody
 * can tell.
 */
const readHalfway = async ({ records, lease }: Context): Promise<readonly string[] | null> => {
  const fleet = await records.readFleet().catch(() => null);
  if (fleet === null) return null;
  const read = await mapConcurrently(fleet, mostAtOnce, (validator) =>
    lease.read(validator).then(
      (found) => ({ validator, phase: found?.phase ?? null }),
      () => null,
    ),
  );
  if (read.includes(null)) return null;
  return read.flatMap((one) =>
    one?.phase === 'FENCING' || one?.phase === 'FENCED' ? [one.validator] : [],
  );
};

const halfwayLines = (halfway: readonly string[] | null, frozen: boolean): string[] => {
  if (halfway === null) {
    return ['Not every lease could be read: baton status shows which validators are not signing.'];
  }
  if (halfway.length === 0) return [];
  const when = frozen ? 'after the stop' : 'next';
  return [
    `Nobody signs for ${halfway.join(', ')}: the holder is fenced, or is being fenced, and no other node has received the key.`,
    ...halfway.map((validator) => `  ${when}: baton failover ${validator}`),
  ];
};

const show = async (context: Context): Promise<CommandResult<'breaker'>> => {
  const frozen = await readFreeze(context);
  const { clearance } = await context.records.readBreaker().catch(() => ({ clearance: undefined }));
  const chains = await readChains(context);
  const history = (clearance?.history ?? []).map(
    ({ through, by, reason, atMs }) =>
      `  cleared through ${through} by ${by}, ${utcOf(atMs)}: ${reason}`,
  );
  const lines =
    frozen === null
      ? ['The breaker is closed: failovers may start.']
      : [...frozenLines(frozen).slice(0, 1), ...nextLines(frozen)];
  const open = frozen?.open ?? [];
  return {
    lines: [...lines, ...history, ...chainLines(chains)],
    json: {
      frozen: frozen !== null,
      sentence: frozen?.sentence ?? null,
      open: open.filter((one) => !isStop(one)),
      stops: open
        .filter(isStop)
        .map(({ number, by, what, atMs }) => ({ number, by, reason: what, atMs })),
      last: frozen?.last ?? null,
      cleared: clearance?.history ?? [],
      chains,
    },
  };
};

/**
 * Two steps: what is cleared must be what was shown, so that what was suspected in between stays.
 */
const clear = async (
  context: Context,
  wanted: string,
  words: string | undefined,
): Promise<CommandResult<'breaker'>> => {
  const reason = await wordsFor(context, words, {
    option: '--reason',
    question: 'What did you find, and why is it safe now?',
  });
  const record = await context.records.readBreaker();
  const frozen = frozenBy(record);
  if (frozen?.last === undefined || frozen.last === null || String(frozen.last) !== wanted) {
    throw new BatonError(
      'BreakerChanged',
      `${wanted} is not the newest open suspicion: ${frozen?.sentence ?? 'the breaker is closed'}`,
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
  const halfway = await readHalfway(context);
  return {
    lines: [
      `Cleared through ${frozen.last} by ${by}: ${reason}`,
      ...(after === null
        ? ['The breaker is closed: failovers may start.', '  next: baton status']
        : frozenLines(after)),
      ...halfwayLines(halfway, after !== null),
    ],
    json: { frozen: after !== null, cleared: frozen.last, by, reason, halfway },
  };
};

/** An item that is longer could not be read again. */
const stopWords = suspicion.shape.what;

/** @returns whether others were told. */
const tellStop = ({ requests }: Context): Promise<boolean> =>
  requests.request({ want: 'tell-stop' }).then(
    () => true,
    () => false,
  );

/** One write, which every function on the way to a new signer reads. */
const trip = async (context: Context, words: string): Promise<CommandResult<'breaker'>> => {
  const reason = parseWith(stopWords, words, {
    what: '--reason',
    code: 'InputInvalid',
    fix: 'Shorten --reason.',
  });
  const by = await context.whoAmI();
  const fresh = await context.records
    .suspect(stopBy({ by, reason, atMs: context.clock.epochMs() }))
    .catch((error: unknown) => {
      // A record that cannot be read stops everything already.
      if (error instanceof BatonError && error.code === 'LeaseInvalid') return false;
      throw error;
    });
  const frozen = await readFreeze(context);
  if (frozen === null) {
    throw new BatonError('BreakerChanged', 'somebody has cleared the stop already', {
      fix: 'baton breaker',
    });
  }
  const told = fresh && (await tellStop(context));
  const halfway = await readHalfway(context);
  return {
    lines: [
      ...(fresh ? [] : ['All failovers were already stopped.']),
      `${frozen.sentence} ${whileFrozen}`,
      ...(told || !fresh ? [] : ['No alert was sent. Tell the on-call engineer.']),
      ...halfwayLines(halfway, true),
      ...nextLines(frozen),
    ],
    json: {
      frozen: true,
      stopped: fresh,
      last: frozen.last,
      sentence: frozen.sentence,
      by,
      reason,
      told,
      halfway,
    },
  };
};

/** What freezes the fleet or holds failovers back, and the end of it. */
export const breaker = (
  context: Context,
  options: BreakerOptions,
): Promise<CommandResult<'breaker'>> => {
  const { clear: number, lift: validator, reason } = options;
  const wanted = [
    number !== undefined && '--clear',
    options.trip === true && '--trip',
    validator !== undefined && '--lift',
  ].filter(Boolean);
  if (wanted.length > 1) {
    throw new BatonError(
      'InputInvalid',
      `${wanted.join(' and ')} were given: expected one of them`,
      { field: String(wanted[1]), fix: 'Give one.' },
    );
  }
  if (number !== undefined) return clear(context, number, reason);
  if (options.trip === true) return trip(context, reason ?? 'no reason was given');
  if (validator !== undefined) return lift(context, validator, reason);
  return show(context);
};
