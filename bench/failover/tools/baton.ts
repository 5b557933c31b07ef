import { mkdirSync, writeFileSync } from 'node:fs';
import { generateKeyPairSync } from 'node:crypto';
import { join } from 'node:path';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { buildSteps } from '../../../cli/commands/explain/explain.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { shortLease } from '../../../core/config/short-lease.ts';
import { alertMs } from '../../../core/guard/pace.ts';
import { executionName } from '../../../core/safety/ids.ts';
import { timing } from '../../../core/safety/timing.ts';
import { loadBuiltArtifacts } from '../../../infra/build/artifacts.ts';
import { operatorArns, startCloud, type Cloud } from '../../../local/cloud.ts';
import {
  drillTiming,
  enrol,
  ids,
  createSilentOutput,
  validator,
} from '../../../cli/operations/sandbox/enrol.ts';
import { untilStandbyReady, untilWatched } from '../../../cli/commands/drill/ready.ts';
import type { LocalMachine } from '../../../local/machines.ts';
import { getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { getGuardUnit } from '../../../core/guard/installed-facts.ts';
import { cloudAddress } from '../../../test/system/rig/net.ts';
import type { RigNode } from '../../../test/system/rig/node.ts';
import { installGuard } from '../../../test/system/rig/world.ts';
import { startChain } from '../chain.ts';
import { chainId } from '../guard-socket.ts';
import { createDelay, getCloudPace } from '../profile.ts';
import type { Running, Step, Tool } from '../tool.ts';
import { signerArgv, untilSigns, type Bench } from '../world.ts';

/**
 * Baton as deployed. The guard on each node holds the key, and the functions and workflow run in
 * the local cloud.
 */

const unit = 'signer.service';
const socket = '/run/signer/privval.sock';
/** The guard reads from a node's home that it has no key of its own. */
const home = '/srv/signer';
const rpcPort = 26_657;

const lapsed = 'The clocks of our nodes run within 5 %, and no machine is resumed from a snapshot.';

interface Variant {
  readonly name: string;
  readonly label: string;
  readonly settings: string;
  readonly timing: Readonly<Record<string, number>>;
  readonly policy: Readonly<Record<string, unknown>>;
  /** EC2 may power nodes off. */
  readonly power: boolean;
  readonly all: boolean;
  readonly control?: true;
}

const generateKey = (): { publicKey: string; keyFile: string } => {
  const pair = generateKeyPairSync('ed25519');
  const publicKey = getRawPublicKey(pair.publicKey);
  const seed = Buffer.from(pair.privateKey.export({ format: 'jwk' }).d ?? '', 'base64url');
  const value = Buffer.concat([seed, publicKey]).toString('base64');
  return {
    publicKey: publicKey.toString('base64'),
    keyFile: JSON.stringify({ priv_key: { type: 'tendermint/PrivKeyEd25519', value } }),
  };
};

/** The machine as EC2 and SSM see it. Powering it off takes the provider's time. */
const toLocalMachine = (bench: Bench, node: RigNode): LocalMachine => ({
  reachable: () => node.reachable(),
  run: (script, env, timeoutMs) => node.run(script, env, timeoutMs),
  state: () => node.state(),
  powerOff: async () => {
    await bench.cutPower(node);
    await node.powerOff();
  },
});

/**
 * The watchdog would kill a guard that was frozen for long, before its open gate could be observed.
 */
const withoutWatchdog = async (node: RigNode): Promise<void> => {
  const guard = getGuardUnit({ validator });
  node.write(`/etc/systemd/system/${guard}.d/zz-operator.conf`, '[Service]\nWatchdogSec=0\n');
  await node.must(`systemctl daemon-reload && systemctl restart ${guard}`);
};

const setUpNode = async (
  node: RigNode,
  options: { cloud: Cloud; publicKey: string; variant: Variant; chain: string },
): Promise<void> => {
  const asNode = ['--socket', socket, '--rpc', String(rpcPort), '--chain', options.chain];
  const argv = [...signerArgv(node.name), ...asNode, '--home', home];
  node.write(`${home}/config/config.toml`, `priv_validator_laddr = "unix://${socket}"\n`);
  node.write(
    `/etc/systemd/system/${unit}`,
    `[Service]\nExecStart=${argv.join(' ')}\nRuntimeDirectory=signer\nRestart=always\nTimeoutStopSec=2\n[Install]\nWantedBy=multi-user.target\n`,
  );
  await node.boot();
  await installGuard(
    node,
    {
      guardChain: {
        kind: 'cometbft',
        chainId,
        publicKey: options.publicKey,
        socket: `unix://${socket}`,
        rpc: `http://127.0.0.1:${rpcPort}`,
      },
      installer: `--socket ${socket} --home ${home}`,
    },
    { cloud: options.cloud, unit, timing: options.variant.timing, onControlPlaneLoss: 'stop' },
  );
  if (options.variant.control) await withoutWatchdog(node);
  await node.must(`systemctl enable --now ${unit}`);
};

const waitUntilHealthy = async (bench: Bench, cloud: Cloud, context: Context): Promise<void> => {
  const { clock } = bench;
  await untilSigns(bench, 'amber');
  await untilStandbyReady(context);
  // A guard polls fast after it starts. Wait for that to end, because a real fault hits an idle
  // guard.
  const quiet = clock.sleep(alertMs);
  await cloud.startSchedules();
  await untilWatched(context, 2);
  await quiet;
};

/** The states of the newest execution with their entry times, without consecutive repeats. */
const readSteps = async (cloud: Cloud, context: Context): Promise<readonly Step[]> => {
  const newest = cloud.states.executions().at(-1);
  if (!newest) return [];
  const events = await context.workflow.history(executionName.parse(newest.name));
  const startedMs = events[0]?.atMs ?? 0;
  const steps = buildSteps(events).map(({ state, startedMs: sinceMs }) => ({
    name: state,
    atMs: startedMs + sinceMs,
  }));
  return steps.filter(({ name }, index) => steps[index - 1]?.name !== name);
};

const createTool = (variant: Variant): Tool => ({
  ...variant,
  start: async (bench): Promise<Running> => {
    const { clock, dir, nodes, profile, record } = bench;
    const key = generateKey();
    const urls = await startChain({ clock, record, publicKey: key.publicKey });
    const machines = new Map(
      nodes.map((node) => [String(ids[node.name]), toLocalMachine(bench, node)]),
    );
    const cloud = await startCloud({
      dir,
      clock,
      machines: { get: (node) => machines.get(node) },
      artifacts: loadBuiltArtifacts({ unasked: true }),
      pace: getCloudPace(profile),
      onCall: createDelay(profile, clock),
    });
    const seenByNodes = (urls[0] ?? '').replace('127.0.0.1', cloudAddress);
    const nodeOptions = { cloud, publicKey: key.publicKey, variant, chain: seenByNodes };
    await Promise.all(nodes.map((node) => setUpNode(node, nodeOptions)));
    const log = (line: string): void => {
      writeFileSync(join(dir, 'notes'), `${line}\n`, { flag: 'a' });
    };
    const contextFor = (operator: keyof typeof operatorArns): Context =>
      cloudContext(cloud, operatorArns[operator], createSilentOutput(log));
    const chain = {
      config: { kind: 'cometbft', chainId, publicKey: key.publicKey },
      vantages: urls.map((url, index) => ({ name: `vantage-${index + 1}`, url })),
      keyFile: key.keyFile,
    };
    mkdirSync(dir, { recursive: true });
    await enrol(
      { getContext: contextFor, chain, dir },
      { policy: variant.policy, timing: { ...variant.timing }, power: variant.power },
      false,
    );
    const context = contextFor('requester');
    await waitUntilHealthy(bench, cloud, context);
    return {
      planned: () =>
        failover(context, validator, {
          kind: 'switchover',
          to: 'birch',
          reason: 'planned',
          wait: false,
        }).then(() => undefined),
      steps: () => readSteps(cloud, context),
    };
  },
});

/** Timing that matches Pacemaker's token: four consecutive probes within a second. */
const budget = {
  probeMs: 250,
  pollMs: 250,
  movingPollMs: 50,
  readTimeoutMs: 500,
  stopMs: 300,
  marginMs: 300,
  leaseMs: 2_000,
  fencePollMs: 50,
  softFenceMs: 1,
  powerOffAfterMs: 1,
};
const fourOfFour = { mode: 'auto', maxLag: 100, verdict: { failing: 4, window: 4 } };
const byPower = ['relinquished', 'stopped', 'powered-off'];
const byLapse = { evidence: ['relinquished', 'stopped', 'lapsed'], assumptions: { lapsed } };
const { drift: _drift, ...defaults } = timing.parse({});
const defaultTiming = { ...drillTiming, ...defaults, coolDownMs: 1_000 };
/** The default lag of 5 blocks is half a second on this chain. */
const auto = { mode: 'auto', maxLag: 100 };

const variants: readonly Variant[] = [
  {
    name: 'baton',
    label: 'Baton, fenced by power',
    settings: 'probes each 250 ms, 4 of 4; lease 2 s; all kinds of fence at once; mode auto',
    timing: budget,
    policy: { ...fourOfFour, evidence: byPower },
    power: true,
    all: true,
  },
  {
    name: 'baton-lapse',
    label: 'Baton, without any power switch: lapse',
    settings: 'as above; nothing can power nodes off, and the lapse of an armed guard is accepted',
    timing: budget,
    policy: { ...fourOfFour, ...byLapse },
    power: false,
    all: true,
  },
  {
    name: 'baton-default',
    label: 'Baton, defaults',
    settings: 'default timing and evidence, mode auto',
    timing: defaultTiming,
    policy: { ...auto, evidence: byPower },
    power: true,
    all: false,
  },
  {
    name: 'baton-lapse-default',
    label: 'Baton, lapse alone, lease of 15 s',
    settings: 'default timing, mode auto; no power switch, and lapsed is accepted',
    timing: defaultTiming,
    policy: { ...auto, ...byLapse },
    power: false,
    all: false,
  },
  {
    name: 'baton-lapse-init',
    label: 'Baton, lapse alone, as baton init sets it',
    settings: 'the same with a lease of 11.3 s, which baton init writes where lapsed is accepted',
    timing: { ...defaultTiming, ...shortLease },
    policy: { ...auto, ...byLapse },
    power: false,
    all: false,
  },
  {
    name: 'baton-both-init',
    label: 'Baton, power and lapse, as baton init sets it',
    settings: 'the same with a power switch; the first proof counts',
    timing: { ...defaultTiming, ...shortLease },
    policy: { ...auto, ...byLapse, evidence: [...byPower, 'lapsed'] },
    power: true,
    all: false,
  },
];

export const batonTools: readonly Tool[] = variants.map(createTool);

/** Runs in a source tree whose gate has been removed, so both nodes must be seen writing. */
export const batonControl: Tool = createTool({
  name: 'baton-no-gate',
  label: 'control: Baton with a gate that does not close',
  settings: 'as baton-lapse, in a copy of the tree whose guard signs on whatever the lease says',
  timing: budget,
  policy: { ...fourOfFour, ...byLapse },
  power: false,
  all: false,
  control: true,
});
