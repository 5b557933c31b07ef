import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { cloudContext } from './context.ts';
import { apply } from '../apply/apply.ts';
import { gate } from '../gate.ts';
import { seal } from '../seal/seal.ts';
import type { Context } from '../shared/context.ts';
import { nodeId, validatorId } from '../../core/safety/ids.ts';
import type { Clock } from '../../core/safety/time.ts';
import { buildArtifacts } from '../../infra/build/artifacts.ts';
import { nodePrincipal, operatorArns, startCloud, type Cloud } from '../../local/cloud.ts';
import type { DrillChain } from '../drill/chain.ts';
import { createCometbftChain } from '../drill/chain-cometbft.ts';
import { createTickerChain } from '../drill/chain-ticker.ts';
import { drillTiming, createSilentOutput, validatorsFilePath } from '../drill/enrol.ts';
import { startDrillSlack } from '../drill/slack.ts';
import { until } from '../../local/until.ts';
import { createSandbox, setUpNode } from '../drill/world.ts';
import type { NodeSandbox } from '../../local/node/sandbox.ts';
import { toConsoleDeps } from './web/deps.ts';
import { startWeb } from './web/server.ts';
import { PracticeNode } from './node.ts';
import type { ValidatorSpec } from './fleet-spec.ts';

/**
 * Starts the cloud, the chains and the nodes, and enrols the fleet with the same commands that an
 * operator uses.
 */

export interface RunningValidator {
  readonly spec: ValidatorSpec;
  readonly chain: DrillChain;
  readonly nodes: readonly PracticeNode[];
}

export interface RunningFleet {
  readonly cloud: Cloud;
  readonly dir: string;
  readonly page: string;
  readonly slack: string;
  readonly validators: readonly RunningValidator[];
}

interface FleetOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly progress: (line: string) => void;
  /** Receives the cleanup function of each part, as soon as that part exists. */
  readonly addCleanup: (end: () => Promise<void>) => void;
}

/** Longer timeouts than in a drill, because the user keeps working on this machine. */
const timing = {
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
const readyMs = 120_000;

const toFileEntry = ({ spec, chain, nodes }: RunningValidator): Record<string, unknown> => ({
  ...spec,
  chain: chain.config,
  nodes: nodes.slice(0, spec.nodes.length).map(({ node: { id } }, index) => ({
    ...spec.nodes[index],
    id,
    principal: nodePrincipal(id),
  })),
  vantages: chain.vantages,
  timing,
});

const enrolAll = async (
  custodian: Context,
  validators: readonly RunningValidator[],
  dir: string,
): Promise<void> => {
  const file = validatorsFilePath(dir);
  writeFileSync(
    file,
    stringify(
      { version: 1, validators: validators.map(toFileEntry) },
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
    attest: 'These keys were made for the local cloud; no other copy exists.',
  });
  for (const { spec } of validators.filter((validator) => validator.spec.custody === 'gate')) {
    for (const { name } of spec.nodes) {
      await gate(custodian, { subcommand: 'add', validator: spec.id, node: name }, { yes: true });
    }
  }
};

const untilSigning = async (
  { records, clock }: Context,
  { spec, chain, nodes }: RunningValidator,
): Promise<void> => {
  const head = await chain.head();
  await until(clock, readyMs, `the first signature of ${spec.id}`, () =>
    chain.firstSignedAbove(head),
  );
  for (const { node } of nodes) {
    await until(
      clock,
      readyMs,
      `a report of ${node.name}`,
      async () => (await records.readReport(validatorId.parse(spec.id), node.id))?.synced,
    );
  }
};

export const startFleet = async (
  fleet: readonly ValidatorSpec[],
  { dir, clock, progress, addCleanup }: FleetOptions,
): Promise<RunningFleet> => {
  const slack = await startDrillSlack(clock);
  addCleanup(() => slack.server.close());
  const machines = new Map<string, NodeSandbox>();
  const cloud = await startCloud({
    dir,
    clock,
    machines,
    artifacts: await buildArtifacts({ slack: true }),
    slack: { url: slack.server.url, parameter: slack.parameter },
    onPublish: ({ subject, message }) => progress(`\n${subject}\n${message}`),
  });
  addCleanup(() => cloud.close());
  slack.sendTo(`${cloud.approvalsUrl}/slack`);

  const validators: RunningValidator[] = [];
  for (const spec of fleet) {
    const chain = await (spec.chain === 'ticker'
      ? createTickerChain(clock)
      : createCometbftChain({ dir, clock, guarded: true, progress }));
    addCleanup(() => chain.close());
    const names = spec.nodes.map(({ name }) => name);
    // A spare machine for `baton recover`.
    if (names.length === 1) names.push(names[0] === 'spare' ? 'fresh' : 'spare');
    const nodes: PracticeNode[] = [];
    for (const name of names) {
      const number = String(machines.size + 1);
      const id = nodeId.parse(`i-${number.padStart(8, '0')}`);
      const sandbox = createSandbox(cloud, { id, root: join(dir, id), clock });
      machines.set(id, sandbox);
      addCleanup(() => sandbox.close());
      const node = { validator: spec.id, name, id, sandbox };
      const units = await setUpNode(chain, node, {
        guarded: true,
        deployment: cloud.deployment,
        guard: { timing, custody: spec.custody },
      });
      nodes.push(new PracticeNode(node, chain, units));
    }
    await chain.start();
    validators.push({ spec, chain, nodes });
  }

  progress('The nodes are up. Enrolling the fleet.');
  const custodian = cloudContext(cloud, operatorArns.custodian, createSilentOutput(progress));
  await enrolAll(custodian, validators, dir);
  for (const validator of validators) await untilSigning(custodian, validator);
  await cloud.startSchedules();
  const web = await startWeb(
    toConsoleDeps(
      cloudContext(cloud, operatorArns.requester, createSilentOutput(progress)),
      cloud.deployment,
    ),
  );
  addCleanup(() => web.close());
  return { cloud, dir, page: web.url, slack: `${slack.server.url}/`, validators };
};
