import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { cloudContext } from '../../operations/sandbox/context.ts';
import { apply } from '../../operations/apply/apply.ts';
import { gate } from '../../operations/gate/gate.ts';
import { seal } from '../../operations/seal/seal.ts';
import type { Context } from '../../operations/context.ts';
import { nodeId, validatorId } from '../../../core/safety/ids.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { buildArtifacts, buildLocalGuard } from '../../../infra/build/artifacts.ts';
import { nodePrincipal, operatorArns, startCloud, type Cloud } from '../../../local/cloud.ts';
import type { DrillChain, DrillNode } from '../../operations/sandbox/chain.ts';
import { joinTestnet, prepareTestnet } from '../../operations/sandbox/chain-cometbft.ts';
import { createTickerChain } from '../../operations/sandbox/chain-ticker.ts';
import {
  drillTiming,
  createSilentOutput,
  validatorsFilePath,
} from '../../operations/sandbox/enrol.ts';
import { startDrillSlack } from '../../operations/sandbox/slack.ts';
import type { Testnet } from '../../../local/testnet/testnet.ts';
import { until } from '../../../local/until.ts';
import { createSandbox, setUpNode, rethrowWithGuardLogs } from '../../operations/sandbox/world.ts';
import type { NodeSandbox } from '../../../local/node/sandbox.ts';
import { toConsoleDeps } from '../../operations/sandbox/web/deps.ts';
import { startWeb } from '../../operations/sandbox/web/server.ts';
import { PracticeMachine } from './machine.ts';
import type { NodeSpec, ValidatorSpec } from './fleet-spec.ts';

/**
 * Starts the cloud, the chains and the nodes, and enrols the fleet with the same commands that an
 * operator uses.
 */

export interface RunningValidator {
  readonly spec: ValidatorSpec;
  readonly chain: DrillChain;
  readonly nodes: readonly DrillNode[];
}

export interface RunningFleet {
  readonly cloud: Cloud;
  readonly dir: string;
  readonly page: string;
  readonly slack: string;
  readonly validators: readonly RunningValidator[];
  readonly machines: readonly PracticeMachine[];
  /** The real chain that all validators on CometBFT share, if there are any. */
  readonly testnet: Testnet | null;
}

type FleetTiming = Readonly<Record<string, number>>;

interface FleetOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly progress: (line: string) => void;
  /** Receives the cleanup function of each part, as soon as that part exists. */
  readonly addCleanup: (end: () => Promise<void>) => void;
  /** CometBFT's pause after each block. */
  readonly commitMs?: number;
  /** Replaces the local cloud's own timing. Omitted fields have Baton's defaults. */
  readonly timing?: FleetTiming;
}

/** Longer timeouts than in a drill, because the user keeps working on this machine. */
const smallFleetTiming = {
  ...drillTiming,
  probeMs: 2_000,
  readTimeoutMs: 2_000,
  leaseMs: 12_000,
  movingPollMs: 200,
  fencePollMs: 200,
  softFenceMs: 5_000,
  powerOffAfterMs: 10_000,
  fenceDeadlineMs: 25_000,
};
/** Dozens of guards that poll as fast as in a drill would keep two cores busy. */
const largeFleetTiming = {
  ...smallFleetTiming,
  probeMs: 5_000,
  pollMs: 5_000,
  movingPollMs: 1_000,
  readTimeoutMs: 5_000,
  stopMs: 5_000,
  leaseMs: 30_000,
  fencePollMs: 1_000,
  // All guards of a wave stop at once. On two slow cores, shorter waits end in a power cut.
  softFenceMs: 25_000,
  powerOffAfterMs: 45_000,
  fenceDeadlineMs: 120_000,
};
/** Every guard and function waits for this process's table, so it must win the CPU over them. */
const largeFleetNice = 8;
const largeFleetBlockMs = 3_000;
const maxSmallFleetNodes = 12;
const readyMs = 120_000;
/** Guards that all start at once slow each other past their timeouts. */
const maxConcurrentStarts = 3;

const toFileEntry = (
  { spec, chain, nodes }: RunningValidator,
  timing: FleetTiming,
): Record<string, unknown> => ({
  ...spec,
  chain: chain.config,
  nodes: nodes.slice(0, spec.nodes.length).map(({ id }, index) => ({
    ...spec.nodes[index],
    machine: undefined,
    id,
    principal: nodePrincipal(id),
  })),
  vantages: chain.vantages,
  timing,
});

const enrolAll = async (
  custodian: Context,
  validators: readonly RunningValidator[],
  { dir, timing }: { dir: string; timing: FleetTiming },
): Promise<void> => {
  const file = validatorsFilePath(dir);
  writeFileSync(
    file,
    stringify(
      { version: 1, validators: validators.map((validator) => toFileEntry(validator, timing)) },
      { aliasDuplicateObjects: false },
    ),
  );
  const key = join(dir, 'key');
  for (const { spec, chain } of validators) {
    writeFileSync(key, chain.keyFile, { mode: 0o600 });
    await seal(custodian, spec.id, key, { replace: false, file });
    rmSync(key);
  }
  await apply(custodian, file, {
    yes: true,
    attest: 'These keys were created for the local cloud; no other copy exists.',
  });
};

const addMembers = async (custodian: Context, { id, nodes }: ValidatorSpec): Promise<void> => {
  for (const { name } of nodes) {
    await gate(custodian, { subcommand: 'add', validator: id, node: name }, { yes: true });
  }
};

const untilSigning = async (
  { records, clock }: Context,
  { spec, chain, nodes }: RunningValidator,
): Promise<void> => {
  const head = await chain.head();
  await until(clock, readyMs, `the first signature of ${spec.id}`, () =>
    chain.firstSignedAbove(head),
  ).catch(rethrowWithGuardLogs(nodes));
  for (const node of nodes) {
    await until(
      clock,
      readyMs,
      `a report of ${node.name}`,
      async () => (await records.readReport(validatorId.parse(spec.id), node.id))?.synced,
    );
  }
};

/** A validator with one node also gets a spare machine, for `baton recover`. */
const listNodes = ({ nodes }: ValidatorSpec): readonly NodeSpec[] =>
  nodes.length === 1
    ? [...nodes, { name: nodes[0]?.name === 'spare' ? 'fresh' : 'spare', power: true }]
    : nodes;

export const startFleet = async (
  fleet: readonly ValidatorSpec[],
  options: FleetOptions,
): Promise<RunningFleet> => {
  const { dir, clock, progress, addCleanup } = options;
  const isSmall = fleet.flatMap(({ nodes }) => nodes).length <= maxSmallFleetNodes;
  const isSlow = !isSmall && options.timing === undefined;
  const nice = isSmall ? undefined : largeFleetNice;
  const slack = await startDrillSlack(clock);
  addCleanup(() => slack.server.close());
  const sandboxes = new Map<string, NodeSandbox>();
  const cloud = await startCloud({
    dir,
    clock,
    machines: sandboxes,
    nice,
    artifacts: await buildArtifacts({
      slack: true,
      unasked: fleet.some(({ policy }) => policy.mode === 'auto'),
    }),
    slack: { url: slack.server.url, parameter: slack.parameter },
    onPublish: ({ subject, message }) => progress(`\n${subject}\n${message}`),
  });
  addCleanup(() => cloud.close());
  slack.sendTo(`${cloud.approvalsUrl}/slack`);

  const machines = new Map<string, PracticeMachine>();
  const getMachine = (node: NodeSpec): PracticeMachine => {
    const existing = node.machine === undefined ? undefined : machines.get(node.machine);
    if (existing) return existing;
    const id = nodeId.parse(`i-${String(sandboxes.size + 1).padStart(8, '0')}`);
    const sandbox = createSandbox(cloud, { id, root: join(dir, id), clock });
    sandboxes.set(id, sandbox);
    addCleanup(() => sandbox.close());
    const machine = new PracticeMachine(id, sandbox);
    machines.set(node.machine ?? id, machine);
    return machine;
  };

  const onCometbft = fleet.filter(({ chain }) => chain === 'cometbft');
  const testnet =
    onCometbft.length === 0
      ? null
      : await prepareTestnet({ ...options, guarded: true, tested: onCometbft.length });
  const validators: RunningValidator[] = [];
  for (const spec of fleet) {
    const unitName = `${spec.chain}-${spec.id}.service`;
    const chain =
      testnet && spec.chain === 'cometbft'
        ? joinTestnet(testnet, { clock, index: onCometbft.indexOf(spec), unitName })
        : await createTickerChain(clock, unitName, isSlow ? largeFleetBlockMs : undefined);
    addCleanup(() => chain.close());
    await chain.start();
    const nodes = listNodes(spec).map((node) => {
      const { id, sandbox } = getMachine(node);
      return { validator: spec.id, name: node.name, id, sandbox };
    });
    validators.push({ spec, chain, nodes });
  }

  progress('Enrolling the fleet.');
  const timing = options.timing ?? (isSmall ? smallFleetTiming : largeFleetTiming);
  const custodian = cloudContext(cloud, operatorArns.custodian, createSilentOutput(progress));
  await enrolAll(custodian, validators, { dir, timing });

  progress('Starting the nodes.');
  const main = await buildLocalGuard(dir);
  for (let from = 0; from < validators.length; from += maxConcurrentStarts) {
    const starting = validators.slice(from, from + maxConcurrentStarts);
    for (const { spec, chain, nodes } of starting) {
      for (const node of nodes) {
        const units = await setUpNode(chain, node, {
          guarded: true,
          deployment: cloud.deployment,
          main,
          nice,
          isSlow,
          guard: { timing, custody: spec.custody },
        });
        [...machines.values()].find(({ id }) => id === node.id)?.add({ node, chain, units });
      }
      if (spec.custody === 'gate') await addMembers(custodian, spec);
    }
    for (const validator of starting) await untilSigning(custodian, validator);
  }
  await cloud.startSchedules();
  const web = await startWeb(
    toConsoleDeps(
      cloudContext(cloud, operatorArns.requester, createSilentOutput(progress)),
      cloud.deployment,
    ),
  );
  addCleanup(() => web.close());
  return {
    cloud,
    dir,
    page: web.url,
    slack: `${slack.server.url}/`,
    validators,
    machines: [...machines.values()],
    testnet,
  };
};
