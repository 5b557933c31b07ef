import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import {
  formatFailoverCount,
  hourMs,
  liftedUntil,
  listRecentStarts,
  getNotifiedCause,
} from '../../core/failover/hourly-limit.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { requireConfig } from '../../functions/queries/validator.ts';
import { parseValidator, type Context } from '../shared/context.ts';
import type { CommandResult } from '../shared/output.ts';
import { readFreeText } from '../shared/free-text.ts';

/**
 * The hourly limit on automatic failovers for each chain: which have started, and whether the rest
 * are held back.
 */

const maxConcurrency = 20;

export interface ChainStarts {
  readonly chain: string;
  /** One of the chain's validators. Commands name a chain by a validator. */
  readonly validator: string;
  readonly most: number | null;
  readonly heldBy: 'limit' | 'freeze' | null;
  readonly liftedUntil: string | null;
  /** `status` comes from Step Functions, and is null if it could not be read. */
  readonly started: readonly {
    readonly execution: string;
    readonly atMs: number;
    readonly refused: boolean;
    readonly status: string | null;
  }[];
  /** The error message, if the count could not be read. */
  readonly trouble: string | null;
}

type LimitedChain = Pick<ChainStarts, 'chain' | 'validator'>;

const readConfigs = async ({ records }: Context): Promise<ValidatorConfig[]> => {
  const found = await mapConcurrently(await records.readFleet(), maxConcurrency, (validator) =>
    records
      .readConfig(validator)
      .catch(logAndReturn(`Reading the configuration of ${validator}`, undefined)),
  );
  return found.flatMap((stored) => stored?.config ?? []);
};

const listChains = (configs: readonly ValidatorConfig[]): LimitedChain[] => {
  const all = configs.map(({ chain, id }) => ({ chain: chainLabel(chain), validator: id }));
  const byChain = new Map(all.toReversed().map((entry) => [entry.chain, entry]));
  return [...byChain.values()].toSorted((a, b) => a.chain.localeCompare(b.chain));
};

const readChainStarts = async (context: Context, limited: LimitedChain): Promise<ChainStarts> => {
  const { limits, workflow, clock } = context;
  try {
    const [record, lifted] = await Promise.all([
      limits.read(limited.chain),
      limits.readLifted(limited.chain),
    ]);
    const nowMs = clock.epochMs();
    const started = await mapConcurrently(
      listRecentStarts(record, nowMs),
      maxConcurrency,
      async ({ execution, atMs, refused = false }) => {
        const found = await workflow
          .find(execution)
          .catch(logAndReturn(`Reading ${execution}`, undefined));
        return { execution, atMs, refused, status: found?.status ?? null };
      },
    );
    const until = liftedUntil(lifted, nowMs);
    return {
      ...limited,
      most: record?.most ?? null,
      heldBy: getNotifiedCause(record, nowMs),
      liftedUntil: until,
      started,
      trouble: null,
    };
  } catch (error) {
    return {
      ...limited,
      most: null,
      heldBy: null,
      liftedUntil: null,
      started: [],
      trouble: (error as Error).message,
    };
  }
};

/** @returns only the chains that have something to report. */
export const readHourlyLimits = async (
  context: Context,
  configs?: readonly ValidatorConfig[],
): Promise<readonly ChainStarts[]> => {
  const all = await mapConcurrently(
    listChains(configs ?? (await readConfigs(context))),
    maxConcurrency,
    (chain) => readChainStarts(context, chain),
  );
  return all.filter(
    ({ started, heldBy, liftedUntil: until, trouble }) =>
      started.length > 0 || heldBy !== null || until !== null || trouble !== null,
  );
};

const isHeldBack = ({ heldBy, liftedUntil: until }: ChainStarts): boolean =>
  heldBy === 'limit' && until === null;

/** For `baton status`. Empty if no failover is held back. */
export const describeHeldBack = async (
  context: Context,
  configs: readonly ValidatorConfig[],
): Promise<string[]> => {
  const held = (await readHourlyLimits(context, configs))
    .filter(isHeldBack)
    .map(({ chain }) => chain);
  return held.length === 0
    ? []
    : [
        `Failovers of ${held.join(', ')} are held back: too many would start automatically.`,
        '  next: baton breaker',
      ];
};

const formatChainStarts = (starts: ChainStarts): string[] => {
  const { chain, validator, most, liftedUntil: until, started, trouble } = starts;
  const liftHint = `  to let the rest start: baton breaker --lift ${validator}`;
  if (trouble !== null) {
    return [
      `${chain}: no failover starts automatically, because the hourly count cannot be read: ${trouble}`,
      liftHint,
    ];
  }
  const counted = started.filter(({ refused }) => !refused).length;
  const allowance = until === null ? `${most ?? 0} may` : `all may until ${until}`;
  const isHeld = isHeldBack(starts);
  return [
    `${chain}: ${formatFailoverCount(counted)} started without a person within an hour, and ${allowance}.${isHeld ? ' The rest is held back.' : ''}`,
    ...started.map(
      ({ execution, refused, status }) =>
        `  ${execution}: ${refused ? 'refused' : (status ?? 'not known')}`,
    ),
    ...(isHeld
      ? [
          '  first: check the vantages. If a moved validator signs now (SUCCEEDED), they were right',
          liftHint,
        ]
      : []),
  ];
};

export const formatHourlyLimits = (chains: readonly ChainStarts[]): string[] =>
  chains.flatMap(formatChainStarts);

/**
 * Lifts the limit of this validator's chain for an hour. Each failover is still assessed, approved
 * and fenced as usual.
 */
export const liftHourlyLimit = async (
  context: Context,
  name: string,
  givenReason: string | undefined,
): Promise<CommandResult<'breaker'>> => {
  const reason = await readFreeText(context, givenReason, {
    option: '--reason',
    question: 'What did you find?',
  });
  const { config } = await requireConfig(context, parseValidator(name));
  const chain = chainLabel(config.chain);
  const by = await context.whoAmI();
  const atMs = context.clock.epochMs();
  await context.limits.lift(chain, { by, reason, atMs });
  const untilMs = atMs + hourMs;
  return {
    lines: [
      `Until ${formatUtc(untilMs)} the failovers of ${chain} start automatically, without a limit.`,
      'The watch starts those that were held back in its next rounds. Each is assessed, approved and fenced as usual.',
      '  next: baton status',
      '  to stop all failovers: baton breaker --trip',
    ],
    json: { lifted: chain, by, reason, untilMs },
  };
};
