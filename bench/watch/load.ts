import type { HttpRequest } from '../../chains/shared/rpc/http.ts';
import { createChains } from '../../chains/queries/index.ts';
import { Watcher } from '../../cli/commands/watch/watcher.ts';
import { parseFleet } from '../../cli/operations/discovery/fleet.ts';
import { dayMs, epochMs } from '../../core/safety/time.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { createNearChain } from '../../test/system/watch/near-chain.ts';
import { dayStartMs, type SimulatedNetwork } from '../../test/system/watch/network.ts';
import { networks } from '../../test/system/watch/networks.ts';
import { during, hours, minutes } from '../../test/system/watch/rpc-network.ts';
import { writeSection } from '../page.ts';

/** Measures what `baton watch` asks of one vantage, on simulated mainnets and a virtual clock. */

interface LoadCase {
  readonly name: string;
  readonly create: (() => SimulatedNetwork) | undefined;
  /** Where requests are saved at the risk of a later verdict, that is measured too. */
  readonly limits?: Partial<Record<'requests' | 'gigabytes' | 'verdictSeconds', number>>;
}

interface LoadRow {
  readonly name: string;
  readonly requests: number;
  readonly gigabytes: number;
  readonly verdictSeconds: number | null;
}

const createNear = (share: number) => (): SimulatedNetwork => {
  const outage = { ...during(hours(2), hours(1)), share: 1 };
  return {
    name: 'near',
    ...createNearChain({ pools: [{ name: 'own', share, outages: [outage] }], hasProposals: true }),
    faults: [{ ...outage, name: 'dies', validator: 'own', expected: { NotSigning: minutes(2) } }],
  };
};

const cases: readonly LoadCase[] = [
  { name: 'CometBFT, 6 s blocks', create: networks['cosmos'] },
  { name: 'Ethereum', create: networks['ethereum'] },
  { name: 'Solana', create: networks['solana'] },
  {
    name: 'NEAR, a block producer',
    create: createNear(0.01),
    limits: { gigabytes: 1.3, verdictSeconds: 15 },
  },
  {
    name: 'NEAR, a pool that only endorses',
    create: createNear(0),
    limits: { gigabytes: 1.3, verdictSeconds: 45 },
  },
  {
    name: 'Polkadot',
    create: networks['polkadot'],
    limits: { requests: 83_000, verdictSeconds: 56 },
  },
];

/** The requests of the start are not repeated during a day. */
const warmUpMs = minutes(1);
/** Spreads the moment of the failure over the interval between two probes, and two readings. */
const leadsMs = [30_000, 41_000, 52_000, 63_000, 74_000];

/** Watches one validator until `untilMs`, or until its verdict is `failing`. */
const watch = async (
  network: SimulatedNetwork,
  { id, fromMs, untilMs }: { id: string | null | undefined; fromMs: number; untilMs: number },
): Promise<{ requests: number; bytes: number; endedMs: number }> => {
  const clock = new VirtualClock();
  const getTime = (): number => fromMs + clock.monotonicMs();
  // Readings follow the wall clock. Starting it at a full minute lets the failure fall between them.
  clock.epochMs = () => epochMs(dayStartMs + getTime() - (fromMs % minutes(1)));
  const totals = { requests: 0, bytes: 0 };
  const request: HttpRequest = async ({ pathname, search }, { body }) => {
    const response = network.respond({ path: pathname + search, body }, getTime());
    if (clock.monotonicMs() > warmUpMs) {
      totals.requests += 1;
      totals.bytes += response.text.length;
    }
    return response;
  };
  const entry = network.validators.find((validator) => validator.id === id);
  const vantages = [{ name: 'east', url: 'http://east.invalid' }];
  const done = new AbortController();
  const watcher = new Watcher({
    clock,
    chains: createChains(() => request),
    fleet: parseFleet({ version: 1, validators: [{ ...entry, vantages }] }),
    records: new Map(),
    notify: { send: async () => true },
    onRound: ({ validators }) => {
      if (getTime() >= untilMs || validators[0]?.record.probe?.state === 'failing') done.abort();
    },
  });
  await clock.run(watcher.run(done.signal));
  return { ...totals, endedMs: getTime() };
};

const measureVerdictSeconds = async (network: SimulatedNetwork): Promise<number> => {
  const fault = network.faults.find(({ expected }) => 'NotSigning' in expected);
  if (!fault) throw new Error(`${network.name} has no outage`);
  let totalMs = 0;
  for (const leadMs of leadsMs) {
    const period = during(fault.fromMs - leadMs, minutes(5));
    totalMs += (await watch(network, { id: fault.validator, ...period })).endedMs - fault.fromMs;
  }
  return totalMs / leadsMs.length / 1_000;
};

const measure = async ({ name, create, limits }: LoadCase, lengthMs: number): Promise<LoadRow> => {
  if (!create) throw new Error(`${name} has no simulated network`);
  const network = create();
  const period = during(0, warmUpMs + lengthMs);
  const { requests, bytes, endedMs } = await watch(network, {
    id: network.validators[0]?.id,
    ...period,
  });
  if (endedMs < period.untilMs) throw new Error(`${name}: a healthy validator counts as failing`);
  return {
    name,
    requests: Math.round((requests * dayMs) / lengthMs),
    gigabytes: +((bytes * dayMs) / lengthMs / 1e9).toFixed(2),
    verdictSeconds: limits ? await measureVerdictSeconds(network) : null,
  };
};

const listExceeded = (row: LoadRow, { limits = {} }: LoadCase): string[] =>
  Object.entries(limits).flatMap(([figure, limit]) => {
    const value = Number(row[figure as keyof typeof limits]);
    return value > limit ? `${row.name}: ${figure} is ${value}, above ${limit}` : [];
  });

const formatTable = (rows: readonly LoadRow[]): string =>
  [
    '| chain | requests a day | GB a day, uncompressed | from its failure to the verdict, mean |',
    '|---|---|---|---|',
    ...rows.map(
      ({ name, requests, gigabytes, verdictSeconds }) =>
        `| ${name} | ${requests.toLocaleString('en-US')} | ${gigabytes.toFixed(2)} | ${verdictSeconds === null ? 'not measured' : `${verdictSeconds} s`} |`,
    ),
  ].join('\n');

const formatSection = (rows: readonly LoadRow[], lengthMs: number): string => `
## The load on a vantage

\`baton watch\` follows one healthy validator through one vantage, at the default settings. The networks are simulated, with responses of mainnet size. The figures are extrapolated from ${lengthMs / 60_000} minutes of virtual time, so they do not depend on the machine.

${formatTable(rows)}

For a NEAR validator with nodes, the stack reads the counters in every probe; see [how NEAR is probed](../reference/duty-health.md#near).

*npm run bench:watch -- --only load --write*`;

export const benchLoad = async (options: {
  readonly quick: boolean;
  readonly write: boolean;
}): Promise<{ held: boolean; exceeded: string[]; rows: LoadRow[] }> => {
  const lengthMs = minutes(options.quick ? 10 : 60);
  const rows: LoadRow[] = [];
  const exceeded: string[] = [];
  for (const loadCase of cases) {
    const row = await measure(loadCase, lengthMs);
    rows.push(row);
    exceeded.push(...listExceeded(row, loadCase));
  }
  process.stdout.write(`${[formatTable(rows), ...exceeded].join('\n')}\n`);
  if (options.write) writeSection('watch-load', formatSection(rows, lengthMs));
  return { held: exceeded.length === 0, exceeded, rows };
};
