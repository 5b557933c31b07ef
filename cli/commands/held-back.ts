import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import {
  failovers,
  hourMs,
  liftedUntil,
  startedNow,
  toldNow,
} from '../../core/failover/hourly-limit.ts';
import { utcOf } from '../../core/safety/time.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { configOf, parseValidator, type Context } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { wordsFor } from '../stated.ts';

/**
 * Failovers that started by themselves within the hour, by chain, and the rest that the limit holds
 * back.
 */

const mostAtOnce = 20;

export interface ChainStarts {
  readonly chain: string;
  /** One of its validators, by which commands name it. */
  readonly validator: string;
  readonly most: number | null;
  readonly heldBy: 'limit' | 'freeze' | null;
  readonly liftedUntil: string | null;
  /** `status` as Step Functions tells it; null when it does not. */
  readonly started: readonly {
    readonly execution: string;
    readonly atMs: number;
    readonly refused: boolean;
    readonly status: string | null;
  }[];
  /** Why it is not known. */
  readonly trouble: string | null;
}

type LimitedChain = Pick<ChainStarts, 'chain' | 'validator'>;

const readConfigs = async ({ records }: Context): Promise<ValidatorConfig[]> => {
  const found = await mapConcurrently(await records.readFleet(), mostAtOnce, (validator) =>
    records.readConfig(validator).catch(() => undefined),
  );
  return found.flatMap((one) => one?.config ?? []);
};

const chainsOf = (configs: readonly ValidatorConfig[]): LimitedChain[] => {
  const all = configs.map(({ chain, id }) => ({ chain: chainLabel(chain), validator: id }));
  const byChain = new Map(all.toReversed().map((one) => [one.chain, one]));
  return [...byChain.values()].toSorted((a, b) => a.chain.localeCompare(b.chain));
};

const readOne = async (context: Context, of: LimitedChain): Promise<ChainStarts> => {
  const { limits, workflow, clock } = context;
  try {
    const [record, lifted] = await Promise.all([
      limits.read(of.chain),
      limits.readLifted(of.chain),
    ]);
    const nowMs = clock.epochMs();
    const started = await mapConcurrently(
      startedNow(record, nowMs),
      mostAtOnce,
      async ({ execution, atMs, refused = false }) => {
        const found = await workflow.find(execution).catch(() => undefined);
        return { execution, atMs, refused, status: found?.status ?? null };
      },
    );
    const until = liftedUntil(lifted, nowMs);
    return {
      ...of,
      most: record?.most ?? null,
      heldBy: toldNow(record, nowMs),
      liftedUntil: until,
      started,
      trouble: null,
    };
  } catch (error) {
    return {
      ...of,
      most: null,
      heldBy: null,
      liftedUntil: null,
      started: [],
      trouble: (error as Error).message,
    };
  }
};

/** Those of which there is something to tell. */
export const readChains = async (
  context: Context,
  configs?: readonly ValidatorConfig[],
): Promise<readonly ChainStarts[]> => {
  const all = await mapConcurrently(
    chainsOf(configs ?? (await readConfigs(context))),
    mostAtOnce,
    (chain) => readOne(context, chain),
  );
  return all.filter(
    ({ started, heldBy, liftedUntil: until, trouble }) =>
      started.length > 0 || heldBy !== null || until !== null || trouble !== null,
  );
};

const isHeldBack = ({ heldBy, liftedUntil: until }: ChainStarts): boolean =>
  heldBy === 'limit' && until === null;

/** For `baton status`: nothing while nothing is held back. */
export const heldLines = async (
  context: Context,
  configs: readonly ValidatorConfig[],
): Promise<string[]> => {
  const held = (await readChains(context, configs)).filter(isHeldBack).map(({ chain }) => chain);
  return held.length === 0
    ? []
    : [
        `Failovers of ${held.join(', ')} are held back: too many would start automatically.`,
        '  next: baton breaker',
      ];
};

const linesOf = (one: ChainStarts): string[] => {
  const { chain, validator, most, liftedUntil: until, started, trouble } = one;
  const letGo = `  to let the rest start: baton breaker --lift ${validator}`;
  if (trouble !== null) {
    return [
      `${chain}: no failover starts automatically, because the hourly count cannot be read: ${trouble}`,
      letGo,
    ];
  }
  const counted = started.filter(({ refused }) => !refused).length;
  const may = until === null ? `${most ?? 0} may` : `all may until ${until}`;
  const isHeld = isHeldBack(one);
  return [
    `${chain}: ${failovers(counted)} started without a person within an hour, and ${may}.${isHeld ? ' The rest is held back.' : ''}`,
    ...started.map(
      ({ execution, refused, status }) =>
        `  ${execution}: ${refused ? 'refused' : (status ?? 'not known')}`,
    ),
    ...(isHeld
      ? [
          '  first: check the vantages. If a moved validator signs now (SUCCEEDED), they were right',
          letGo,
        ]
      : []),
  ];
};

export const chainLines = (chains: readonly ChainStarts[]): string[] => chains.flatMap(linesOf);

/**
 * Everything that fails on the chain of this validator may start, for an hour. Each is assessed,
 * approved and fenced as ever.
 */
export const lift = async (
  context: Context,
  name: string,
  words: string | undefined,
): Promise<CommandResult<'breaker'>> => {
  const reason = await wordsFor(context, words, {
    option: '--reason',
    question: 'What did you find?',
  });
  const { config } = await configOf(context, parseValidator(name));
  const chain = chainLabel(config.chain);
  const by = await context.whoAmI();
  const atMs = context.clock.epochMs();
  await context.limits.lift(chain, { by, reason, atMs });
  const untilMs = atMs + hourMs;
  return {
    lines: [
      `Until ${utcOf(untilMs)} the failovers of ${chain} start automatically, without a limit.`,
      'The watch starts those that were held back in its next rounds. Each is assessed, approved and fenced as usual.',
      '  next: baton status',
      '  to stop all failovers: baton breaker --trip',
    ],
    json: { lifted: chain, by, reason, untilMs },
  };
};
