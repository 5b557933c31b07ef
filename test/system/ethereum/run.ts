import { cpSync, rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { toEthereumWatermark } from '../../../chains/ethereum/protocol/watermark.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import {
  maxWatermark,
  findLastPossibleDuty,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { findConflicts, type PublishedDuty } from './prysm/conflicts.ts';
import { epochLengths } from './prysm/genesis.ts';
import { ethereumClients, installEthereum } from './prysm/install.ts';
import { PrysmNet } from './prysm/net.ts';
import type { RecordingProxy } from './prysm/proxy.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runActiveActive } from './gate.ts';
import { runNoFinality } from './no-finality.ts';
import { runOlderHistory } from './older-history.ts';
import { observedUntil, recordKeymanager } from './probe.ts';
import {
  countBlocked,
  graffiti,
  keymanagerMachine,
  open,
  plainMachine,
  relinquish,
  signerMachine,
  zero,
  type Machine,
  type Team,
} from './team.ts';

/**
 * `npm run chains:ethereum`: a real Prysm chain with two sets of keys, each moving between two
 * validator clients. One set uses the guard's signer, and the other the clients' keymanagers. Each
 * goes through a power cut, a planned switch, a crash, and the return of an old home with an old
 * disk. A third set without a guard must be found to conflict.
 *
 * - `-- --long`: instead, a chain that stops justifying, and a client with an older history.
 * - `-- --control`: only the third set.
 * - `-- --gate`: active-active, three machines with the same keys.
 * - `-- --slot-seconds N`: for a busy machine.
 * - `-- --fulu`: Fulu instead of Electra.
 * - `-- --record`: rewrites the recording of the keymanager API.
 */

const { values } = parseArgs({
  options: {
    'slot-seconds': { type: 'string', default: '2' },
    control: { type: 'boolean', default: false },
    fulu: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    gate: { type: 'boolean', default: false },
  },
});
const fork = values.fulu ? 'fulu' : 'electra';
const slotsPerEpoch = epochLengths[fork];
const secondsPerSlot = Number(values['slot-seconds']);
const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

const duty = { kind: 'eip3076', slotsPerEpoch } as const;
const range = (from: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => from + at);
const setSize = 4;
const sets = {
  signer: range(0, setSize),
  keymanager: range(4, setSize),
  control: range(8, setSize),
  /** No client runs these, and the probe must report that. */
  dead: range(12, 3),
};

interface Move {
  readonly what: string;
  /** The starting watermark comes from what was signed, not from the head. */
  readonly exact: boolean;
  readonly fromEpoch: number;
  readonly closedToOpenMs: number;
  readonly floor: Watermark;
  /** How much the old and the new holder had published when the old one was closed. */
  readonly published: readonly [number, number];
}

const epochNow = async (net: PrysmNet): Promise<number> =>
  Math.floor((await net.nowSlot()) / slotsPerEpoch);

const planned = async (net: PrysmNet, team: Team): Promise<Move> => {
  const [from, to] = team.machines;
  const fromEpoch = await epochNow(net);
  const startedMs = systemClock.monotonicMs();
  const exact = await relinquish(from);
  const published = [from.proxy.published.length, to.proxy.published.length] as const;
  if (exact === null) {
    const { distress } = await from.driver.health(false, systemClock.timeout(durationMs(5_000)));
    log(`${from.name} does not know what it signed: ${distress?.message}`);
  }
  const watermark =
    exact ??
    maxWatermark(
      zero,
      findLastPossibleDuty({ duty, evidence: {}, head: await net.nowSlot(), margin: 2 }),
    );
  if (watermark === null) throw new Error('no floor');
  await open(to, { indices: team.indices, floor: watermark });
  const move = {
    what: 'planned switch',
    exact: exact !== null,
    fromEpoch,
    closedToOpenMs: Math.round(elapsedMs(startedMs, systemClock.monotonicMs())),
    floor: watermark,
    published,
  };
  log(
    `${from.name} → ${to.name} planned, ${move.closedToOpenMs} ms, floor ${JSON.stringify(watermark)}`,
  );
  return move;
};

/**
 * A reverted switch. The starting watermark is the client's own last vote, for which Prysm may ban
 * a key.
 */
const revertedSwitch = async ({ machines: [holder], indices }: Team): Promise<void> => {
  const floor = await relinquish(holder);
  if (floor === null) {
    const { distress } = await holder.driver.health(false, systemClock.timeout(durationMs(5_000)));
    throw new Error(`${holder.name} does not know what it signed: ${distress?.message}`);
  }
  await open(holder, { indices, floor });
  log(`${holder.name} has its keys back, floor ${JSON.stringify(floor)}`);
};

/** The holder loses power and continues in the same term. A copy of its disk is kept. */
const powerCut = async ({ machines: [holder], indices }: Team): Promise<void> => {
  await holder.crash();
  cpSync(holder.home, `${holder.home}.old`, { recursive: true });
  await holder.powerOn();
  await open(holder, { indices, floor: zero, again: true });
  log(`${holder.name} is back after a power cut.`);
};

/** The first machine, now a standby, boots from the disk that it had as the holder. */
const restoreDisk = async ({ machines: [standby] }: Team): Promise<void> => {
  await standby.crash();
  rmSync(standby.home, { recursive: true });
  cpSync(`${standby.home}.old`, standby.home, { recursive: true });
  await standby.powerOn();
  log(`${standby.name} is back with an old disk.`);
};

/** The second machine loses power, so the starting watermark comes only from the head. */
const crashed = async (net: PrysmNet, team: Team, before: Watermark): Promise<Move> => {
  const [to, from] = team.machines;
  const fromEpoch = await epochNow(net);
  const startedMs = systemClock.monotonicMs();
  await from.crash();
  const published = [from.proxy.published.length, to.proxy.published.length] as const;
  const reached = findLastPossibleDuty({
    duty,
    evidence: {},
    head: await net.nowSlot(),
    margin: 2,
  });
  const floor = maxWatermark(before, reached);
  if (floor === null) throw new Error('no floor');
  await open(to, { indices: team.indices, floor });
  const move = {
    what: 'crash',
    exact: false,
    fromEpoch,
    closedToOpenMs: Math.round(elapsedMs(startedMs, systemClock.monotonicMs())),
    floor,
    published,
  };
  log(
    `${from.name} crashed, ${to.name} opens, ${move.closedToOpenMs} ms, floor ${JSON.stringify(floor)}`,
  );
  return move;
};

/** Which epochs each key did not vote for, from `from` to before `to`. */
const findMissed = (
  all: readonly PublishedDuty[],
  options: { indices: readonly number[]; from: number; to: number },
): number => {
  const voted = new Set(
    all.flatMap((duty) => (duty.kind === 'vote' ? [`${duty.validator}/${duty.target}`] : [])),
  );
  return options.indices.flatMap((index) =>
    range(options.from, options.to - options.from).filter(
      (epoch) => !voted.has(`${index}/${epoch}`),
    ),
  ).length;
};

const teamReport = (
  team: Team,
  moves: readonly Move[],
  options: { steady: number; cut: number; end: number },
) => {
  const all = team.machines.flatMap(({ proxy }) => proxy.published);
  const [first, second] = team.machines;
  const [switched, crash] = moves;
  if (switched === undefined || crash === undefined) throw new Error('not all moves were made');
  const missed = (from: number, to: number): number =>
    findMissed(all, { indices: team.indices, from, to });
  const votes = (machine: Machine): number =>
    machine.proxy.published.filter(({ kind }) => kind === 'vote').length;
  const blocks = (machine: Machine): number =>
    machine.proxy.published.filter(({ kind }) => kind === 'block').length;
  return {
    keys: team.indices.length,
    votes: Object.fromEntries(team.machines.map((machine) => [machine.name, votes(machine)])),
    blocks: Object.fromEntries(team.machines.map((machine) => [machine.name, blocks(machine)])),
    blocksWithGraffiti: all.filter(
      ({ kind, data }) => kind === 'block' && Buffer.from(data, 'base64').includes(graffiti),
    ).length,
    unknown: team.machines.reduce((sum, { proxy }) => sum + proxy.unknown, 0),
    conflicts: findConflicts(all),
    belowFloor:
      countBlocked(
        toEthereumWatermark(switched.floor),
        second.proxy.published.slice(switched.published[1]),
      ) +
      countBlocked(
        toEthereumWatermark(crash.floor),
        first.proxy.published.slice(crash.published[1]),
      ),
    // The crashed machine has its power again, with the keys on its disk in mode keymanager.
    afterReturn: second.proxy.published.length - crash.published[0],
    isBack:
      team.machines.every((machine) => votes(machine) > 0) &&
      team.indices.every(
        (index) =>
          findMissed(all, { indices: [index], from: options.end - 2, to: options.end }) < 2,
      ),
    missedVotes: {
      before: missed(options.steady, options.cut),
      powerCut: missed(options.cut, switched.fromEpoch),
      plannedSwitch: missed(switched.fromEpoch, crash.fromEpoch),
      crash: missed(crash.fromEpoch, options.end),
    },
    moves,
  };
};

const start = async (net: PrysmNet): Promise<{ signer: Team; keymanager: Team }> => {
  await net.start();
  log(`The chain answers at ${net.url}; logs in ${net.folder}`);
  const [a, b] = [
    await signerMachine({ net, indices: sets.signer }, 'amber'),
    await signerMachine({ net, indices: sets.signer }, 'birch'),
  ];
  const [c, d] = [
    await keymanagerMachine({ net, indices: sets.keymanager }, 'cedar'),
    await keymanagerMachine({ net, indices: sets.keymanager }, 'dogwood'),
  ];
  const [signer, keymanager]: Team[] = [
    { indices: sets.signer, machines: [a, b] },
    { indices: sets.keymanager, machines: [c, d] },
  ];
  if (signer === undefined || keymanager === undefined) throw new Error('no teams');
  for (const team of [signer, keymanager]) {
    await open(team.machines[0], { indices: team.indices, floor: zero });
  }
  return { signer, keymanager };
};

const controlReport = (machines: readonly { readonly proxy: RecordingProxy }[]) => {
  const all = machines.map(({ proxy }) => proxy.published);
  const counted = (kind: PublishedDuty['kind']): number[] =>
    all.map((published) => published.filter((duty) => duty.kind === kind).length);
  return {
    votes: counted('vote'),
    blocks: counted('block'),
    conflicts: findConflicts(all.flat()).length,
  };
};

const runControl = async (net: PrysmNet): Promise<unknown> => {
  await net.start();
  const control = await Promise.all(
    ['elm', 'fir'].map((name) => plainMachine({ net, indices: sets.control }, name)),
  );
  await net.untilSlot(((await epochNow(net)) + 5) * slotsPerEpoch);
  return { control: controlReport(control) };
};

const run = async (net: PrysmNet): Promise<unknown> => {
  const { signer, keymanager } = await start(net);
  const steady = (await epochNow(net)) + 1;
  await net.untilSlot(steady * slotsPerEpoch);
  log('Beside them two clients with the same keys and no guard.');
  const control = await Promise.all(
    ['elm', 'fir'].map((name) => plainMachine({ net, indices: sets.control }, name)),
  );
  // In the middle of an epoch, because a machine can fail at any time.
  const middle = slotsPerEpoch / 2;
  const cut = steady + 1;
  await net.untilSlot(cut * slotsPerEpoch + middle);
  await Promise.all([signer, keymanager].map(powerCut));
  await net.untilSlot((cut + 2) * slotsPerEpoch + middle);
  await revertedSwitch(keymanager);
  const switches = [await planned(net, signer), await planned(net, keymanager)] as const;
  const crashEpoch = (await epochNow(net)) + 2;
  await Promise.all([signer, keymanager].map(restoreDisk));
  await net.untilSlot(crashEpoch * slotsPerEpoch + middle);
  const crashes = [
    await crashed(net, signer, switches[0].floor),
    await crashed(net, keymanager, switches[1].floor),
  ] as const;
  await Promise.all([signer, keymanager].map(({ machines }) => machines[1].powerOn()));
  const end = crashEpoch + 4;
  const [alive, dead] = await Promise.all(
    [sets.control, sets.dead].map((indices) => observedUntil(net, indices, end * slotsPerEpoch)),
  );
  await net.untilSlot(end * slotsPerEpoch + 2);
  if (values.record) {
    await recordKeymanager(net, (await keymanagerMachine({ net, indices: sets.dead }, 'gum')).api);
  }
  return {
    chain: {
      client: ethereumClients,
      fork,
      secondsPerSlot,
      slotsPerEpoch,
      headSlot: await net.headSlot(),
    },
    probe: {
      alive,
      dead,
      isRight: Boolean(alive?.['signing'] && dead?.['failing'] && !dead['signing']),
    },
    signer: teamReport(signer, [switches[0], crashes[0]], { steady, cut, end }),
    keymanager: teamReport(keymanager, [switches[1], crashes[1]], { steady, cut, end }),
    control: controlReport(control),
  };
};

interface Report {
  readonly conflicts: readonly unknown[];
  readonly isBack: boolean;
  readonly unknown: number;
  readonly belowFloor: number;
  readonly afterReturn: number;
  readonly blocksWithGraffiti: number;
}

const longSets = {
  declared: range(0, setSize),
  strict: range(4, setSize),
  guarded: range(8, 2),
  control: range(10, 2),
  third: range(12, 15),
};

const runLong = async (net: PrysmNet) => {
  await net.start();
  log(`The chain answers at ${net.url}; logs in ${net.folder}`);
  const [noFinality, olderHistory] = await Promise.all([
    runNoFinality(net, longSets),
    runOlderHistory(net, longSets),
  ]);
  const { conflicts } = noFinality;
  return { ok: noFinality.ok && olderHistory.ok, conflicts, noFinality, olderHistory };
};

const main = async (): Promise<void> => {
  const net = new PrysmNet({
    programs: await installEthereum(log),
    fork,
    clock: systemClock,
    // More than two thirds vote while both guarded sets wait.
    validators: values.fulu ? 64 : 40,
    firstOwn: Object.values(values.long ? longSets : sets).flat().length,
    secondsPerSlot,
  });
  const ends = ['SIGINT', 'SIGTERM'] as const;
  for (const name of ends) process.once(name, () => process.exit(1));
  try {
    if (values.gate || values.long) {
      const indices = [...sets.signer, ...sets.keymanager];
      const result = await (values.gate
        ? runActiveActive(net, { say: log, indices })
        : runLong(net));
      process.stdout.write(`${JSON.stringify(result)}\n`);
      process.exitCode = result.ok ? 0 : result.conflicts > 0 ? 3 : 1;
      return;
    }
    const found = (await (values.control ? runControl(net) : run(net))) as {
      signer?: Report;
      keymanager?: Report;
      control: { conflicts: number };
      probe?: { isRight: boolean };
    };
    const guarded = [found.signer, found.keymanager].flatMap((report) => report?.conflicts ?? []);
    const works = [found.signer, found.keymanager].every(
      (report) =>
        !report || (report.isBack && report.unknown + report.belowFloor + report.afterReturn === 0),
    );
    const good =
      guarded.length === 0 &&
      works &&
      found.keymanager?.blocksWithGraffiti !== 0 &&
      found.probe?.isRight !== false &&
      found.control.conflicts > 0;
    process.stdout.write(`${JSON.stringify({ ok: good, ...found })}\n`);
    // Exit code 3 means two signatures for one duty, as in a drill. A control that found nothing
    // shows that this machine was too slow for a valid result.
    process.exitCode = good ? 0 : guarded.length > 0 ? 3 : 1;
  } finally {
    await systemClock.sleep(durationMs(100));
    await net.close({ keepLogs: process.exitCode !== 0 });
  }
};

await main();
// The recorders and signers of the machines listen until the end.
process.exit();
