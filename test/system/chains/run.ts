import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { DrillResult } from '../../../cli/commands/drill/options.ts';
import { runDrill } from '../../../cli/commands/drill/run.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { fakedClient as near } from './fakes/near/server.ts';
import { fakedClient as polkadot } from './fakes/polkadot/server.ts';
import { fakedClient as solana } from './fakes/solana/server.ts';

/**
 * `npm run chains [-- --only near,solana]`: runs a planned switch, a crash and the negative control
 * for each chain. On fakes it runs the driver's tests, which add a power cut and an old home. It
 * prints what each chain was tested against. The last line is one JSON object, and the exit code is
 * 1 unless everything passed.
 */

const { values } = parseArgs({ options: { only: { type: 'string' } } });

interface Row {
  readonly chain: string;
  readonly against: string;
  readonly probe: string;
  readonly planned: string;
  readonly crash: string;
  readonly powerCut?: string;
  readonly oldHome?: string;
  readonly watermark: string;
  readonly negative: string;
  readonly good: boolean;
}

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

/** Runs the tests of a chain's driver, among which are those of scenarios.ts. */
const runFake = (chain: string, fake: { client: string; version: string }): Row => {
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const args = [vitest, 'run', '--project', 'long', `test/system/chains/${chain}`];
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: ['ignore', 2, 2] });
  const result = status === 0 ? 'passed' : 'see the failed tests';
  return {
    chain,
    against: `stand-in for ${fake.client} ${fake.version}`,
    probe: result,
    planned: result,
    crash: result,
    powerCut: result,
    oldHome: result,
    watermark: result,
    negative: result,
    good: status === 0,
  };
};

const drill = (options: {
  scenario: 'switchover' | 'crash';
  guarded: boolean;
}): Promise<DrillResult> => {
  log(`cometbft: ${options.guarded ? options.scenario : 'no guard'}`);
  const how = {
    clock: systemClock,
    chain: 'cometbft',
    keep: false,
    built: null,
    ask: null,
  } as const;
  return runDrill({ ...how, ...options, report: (line) => log(`  ${line}`) }, () => undefined);
};

const cometbft = async (): Promise<Row> => {
  const planned = await drill({ scenario: 'switchover', guarded: true });
  const crash = await drill({ scenario: 'crash', guarded: true });
  const negative = await drill({ scenario: 'crash', guarded: false });
  const formatFindings = ({ findings }: DrillResult): string =>
    `${findings.doubleSigned} conflicts, ${findings.missed} blocks missed`;
  return {
    chain: 'cometbft',
    against: 'real CometBFT v0.38, real guards',
    probe: crash.ok ? 'signing, failing, signing' : crash.end,
    planned: formatFindings(planned),
    crash: formatFindings(crash),
    watermark: `${crash.findings.late} signatures after the new holder’s first`,
    negative: `${negative.findings.doubleSigned} conflicts`,
    good:
      planned.ok &&
      crash.ok &&
      planned.findings.doubleSigned + crash.findings.doubleSigned === 0 &&
      negative.signedTwice,
  };
};

/** Runs the separate Ethereum command, which starts a Prysm chain and ends with one JSON line. */
const ethereum = async (): Promise<Row[]> => {
  log('ethereum: npm run chains:ethereum');
  const child = spawn(process.execPath, [join(import.meta.dirname, '..', 'ethereum', 'run.ts')], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ending = () => child.kill('SIGTERM');
  process.once('exit', ending);
  let text = '';
  for await (const chunk of child.stdout.setEncoding('utf8') as AsyncIterable<string>) {
    text += chunk;
  }
  process.off('exit', ending);
  const found = JSON.parse(text.trim().split('\n').at(-1) ?? '') as Record<
    'signer' | 'keymanager',
    TeamReport
  > & { control: { conflicts: number } };
  return (['signer', 'keymanager'] as const).map((mode) => {
    const { conflicts, missedVotes, keys, moves } = found[mode];
    const [planned, crash] = moves;
    return {
      chain: `ethereum, ${mode}`,
      against: 'real Prysm and geth, recorders at each client; drivers without a lease',
      probe: 'recorded replies: npm test -- chains/ethereum/observe/probe.test.ts',
      planned: `${conflicts.length} conflicts, ${missedVotes.plannedSwitch} votes of ${keys} keys missed, closed to open ${planned?.closedToOpenMs ?? '?'} ms`,
      crash: `${missedVotes.crash} votes of ${keys} keys missed`,
      watermark: `floor ${JSON.stringify(crash?.floor ?? null)}`,
      negative: `${found.control.conflicts} conflicts`,
      good: conflicts.length === 0 && found.control.conflicts > 0,
    };
  });
};

interface TeamReport {
  readonly keys: number;
  readonly conflicts: readonly unknown[];
  readonly missedVotes: { readonly plannedSwitch: number; readonly crash: number };
  readonly moves: readonly { readonly closedToOpenMs: number; readonly floor: unknown }[];
}

const chains: Readonly<Record<string, () => Promise<Row[]>>> = {
  cometbft: async () => [await cometbft()],
  ethereum,
  solana: async () => [runFake('solana', solana)],
  near: async () => [runFake('near', near)],
  polkadot: async () => [runFake('polkadot', polkadot)],
};

const columns = [
  'chain',
  'against',
  'probe',
  'planned',
  'crash',
  'powerCut',
  'oldHome',
  'watermark',
  'negative',
] as const;

const table = (rows: readonly Row[]): string[] => [
  '| chain | tried against | probe: before, dead, after | planned switch | crash | power cut and return | old home back | watermark | negative control |',
  `|${columns.map(() => '---|').join('')}`,
  ...rows.map(
    (row) => `| ${columns.map((column) => row[column] ?? 'not in this run').join(' | ')} |`,
  ),
];

const main = async (): Promise<void> => {
  const only = values.only?.split(',') ?? Object.keys(chains);
  const wrong = only.find((name) => !Object.hasOwn(chains, name));
  if (wrong !== undefined) {
    log(`--only names ${wrong}: expected some of ${Object.keys(chains).join(', ')}.`);
    process.exit(2);
  }
  const rows: Row[] = [];
  for (const name of only) rows.push(...((await chains[name]?.()) ?? []));
  for (const line of table(rows)) process.stdout.write(`${line}\n`);
  const bad = rows.filter(({ good }) => !good).map(({ chain }) => chain);
  process.stdout.write(
    `${JSON.stringify({ chains: rows.length, good: rows.length - bad.length, bad })}\n`,
  );
  process.exit(bad.length === 0 ? 0 : 1);
};

await main();
