import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BatonError } from '../../../core/errors.ts';
import { requireSandboxPrograms } from '../../../local/node/programs.ts';
import { cloudContext } from './context.ts';
import type { Context } from '../context.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { timing } from '../../../core/safety/timing.ts';
import { programFile } from '../../../adapters/os/installation.ts';
import { buildArtifacts, loadSamBuild } from '../../../infra/build/artifacts.ts';
import type { OnCall } from '../../../local/aws/server.ts';
import { nodePrincipal, operatorArns, startCloud, type Cloud } from '../../../local/cloud.ts';
import type { Deployment } from '../../../local/deployment.ts';
import { getGuardUnit, formatFacts } from '../../../core/guard/installed-facts.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { renderSandboxUnits } from '../../../local/node/units.ts';
import type { DrillChain, DrillNode } from './chain.ts';
import { createCometbftChain } from './chain-cometbft.ts';
import { createTickerChain } from './chain-ticker.ts';
import { drillTiming, enrol, ids, createSilentOutput, validator } from './enrol.ts';
import type { Scenario } from './scenarios.ts';
import { startDrillSlack, type DrillSlack } from './slack.ts';

/** Everything that a drill runs in: a chain, the local cloud, two nodes and the operators. */

export interface World {
  readonly chain: DrillChain;
  readonly cloud: Cloud;
  readonly amber: DrillNode;
  readonly birch: DrillNode;
  readonly dir: string;
  /** Null unless the drill runs with Slack. */
  readonly slack: DrillSlack | null;
  readonly getContext: (role: keyof typeof operatorArns) => Context;
  close(): Promise<void>;
}

export interface WorldOptions {
  readonly clock: Clock;
  readonly chain: 'ticker' | 'cometbft';
  readonly scenario: Scenario;
  readonly guarded: boolean;
  readonly keep: boolean;
  readonly built: string | null;
  readonly withSlack: boolean;
  /** Deploy the stack with SingleOperator=true. */
  readonly singleOperator?: boolean;
  readonly onCall?: OnCall;
  /** The guard's entry file, to run a different build of it. */
  readonly guardMain?: string;
  /** Use Baton's default timing and `policy.maxLag`. */
  readonly defaults?: boolean;
  /** Warm the functions up while the nodes start. */
  readonly warm?: boolean;
  readonly progress: (line: string) => void;
  /** Receives the cleanup function before anything is started. */
  readonly onClose: (close: () => Promise<void>) => void;
}

export const guardUnit = getGuardUnit({ validator });
export const guardMain = programFile('guard/main.ts');

/** A machine with its own credentials for the cloud. */
export const createSandbox = (
  cloud: Cloud,
  options: { id: NodeId; root: string; clock: Clock },
): NodeSandbox => {
  const { accessKeyId, secretAccessKey } = cloud.credentials(nodePrincipal(options.id));
  const env = {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_REGION: 'us-east-1',
  };
  return new NodeSandbox({
    root: options.root,
    clock: options.clock,
    endpoints: cloud.endpoints,
    env,
  });
};

/** A guard that cannot run says why only in its log, so a failed wait quotes that. */
export const rethrowWithGuardLogs =
  (nodes: readonly DrillNode[]) =>
  (error: unknown): never => {
    if (!(error instanceof BatonError)) throw error;
    const lines = nodes.map(
      ({ name, validator, sandbox }) =>
        `The last line of the guard on ${name}: ${sandbox.readLastLine(getGuardUnit({ validator }))}`,
    );
    throw new BatonError(error.code, [error.message, ...lines].join('\n'), error);
  };

interface NodeSetup {
  readonly guarded: boolean;
  readonly deployment: Deployment;
  readonly main?: string | undefined;
  /** Lowers the CPU priority of the node's units. */
  readonly nice?: number | undefined;
  /** The guard checks its client less often, to save CPU time. */
  readonly isSlow?: boolean;
  /** Extra fields for the guard's configuration. */
  readonly guard?: Readonly<Record<string, unknown>>;
}

/** Installs and starts a node. @returns the units that it starts when it boots. */
export const setUpNode = async (
  chain: DrillChain,
  node: DrillNode,
  { guarded, deployment, main = guardMain, guard, nice, isSlow }: NodeSetup,
): Promise<string[]> => {
  const { sandbox, validator } = node;
  const guardUnit = getGuardUnit({ validator });
  await sandbox.prepare();
  const { unit, guardChain, alwaysRuns } = await chain.setUp(node, { withKey: !guarded });
  const stateDir = `/var/lib/baton/${validator}`;
  sandbox.unit(chain.unitName, { ...unit, nice });
  if (sandbox.state() !== 'running') await sandbox.powerOn();
  if (!guarded) return [];
  const keyDir = `/run/baton/${validator}`;
  for (const folder of [keyDir, stateDir]) {
    mkdirSync(join(sandbox.root, folder), { recursive: true, mode: 0o700 });
  }
  const config = sandbox.write(
    `etc/baton/${validator}.json`,
    JSON.stringify({
      validator,
      node: node.id,
      table: deployment.table,
      keyId: deployment.custodyKey,
      chain: guardChain,
      unit: chain.unitName,
      timing: drillTiming,
      onControlPlaneLoss: 'stop',
      build: 'drill',
      ...guard,
      paths: { keyDir: join(sandbox.root, keyDir), stateDir: join(sandbox.root, stateDir) },
    }),
    0o600,
  );
  sandbox.write(
    `etc/baton/${validator}.env`,
    formatFacts({ validator, unit: chain.unitName, standbyRuns: alwaysRuns }),
  );
  const installed = renderSandboxUnits(sandbox.root, {
    validator,
    unit: chain.unitName,
    kind: guardChain.kind,
    socket: guardChain.socket?.replace('unix://', '') ?? '',
  });
  const argv = [process.execPath, main, '--config', config];
  const env = { BATON_DRILL_PACE: isSlow ? 'slow' : '' };
  sandbox.unit(guardUnit, { base: installed.guard, argv, env, nice });
  sandbox.dropIn(guardUnit, installed.guardDropIn);
  sandbox.dropIn(chain.unitName, installed.validatorDropIn);
  // The guard starts first, because a CometBFT node that gets no public key from its signer gives
  // up after three seconds.
  const units = alwaysRuns ? [guardUnit, chain.unitName] : [guardUnit];
  for (const name of units) await sandbox.systemctl('start', name);
  return units;
};

const withDefaultTiming = (scenario: Scenario): Scenario => ({
  ...scenario,
  timing: timing.parse({}),
  policy: { ...scenario.policy, maxLag: undefined },
});

export const startWorld = async (options: WorldOptions): Promise<World> => {
  const { clock, progress, guarded } = options;
  requireSandboxPrograms();
  const dir = mkdtempSync(join(tmpdir(), 'baton-'));
  const cleanups: (() => Promise<void>)[] = [
    async () => {
      if (!options.keep) rmSync(dir, { recursive: true, force: true });
    },
  ];
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups.splice(0).toReversed()) {
      await cleanup().catch((error: unknown) => {
        progress(`Cleaning up failed: ${String(error)}`);
      });
    }
  };
  options.onClose(close);
  try {
    const chain =
      options.chain === 'ticker'
        ? await createTickerChain(clock)
        : await createCometbftChain({ dir, clock, guarded, progress });
    cleanups.push(() => chain.close());
    const slack = options.withSlack ? await startDrillSlack(clock) : null;
    if (slack) cleanups.push(() => slack.server.close());
    const sandboxes = new Map<string, NodeSandbox>();
    const parameters = {
      slack: options.withSlack,
      singleOperator: options.singleOperator === true,
    };
    const cloud = await startCloud({
      dir,
      clock,
      machines: { get: (id) => sandboxes.get(id) },
      artifacts:
        options.built === null
          ? await buildArtifacts(parameters)
          : loadSamBuild(options.built, parameters),
      ...(slack ? { slack: { url: slack.server.url, parameter: slack.parameter } } : {}),
      ...(options.onCall ? { onCall: options.onCall } : {}),
    });
    cleanups.push(() => cloud.close());
    slack?.sendTo(`${cloud.approvalsUrl}/slack`);
    progress('The simulated AWS is up. Starting the nodes.');
    if (options.warm === true) void cloud.warmUp();
    const createNode = (name: 'amber' | 'birch'): DrillNode => {
      const sandbox = createSandbox(cloud, { id: ids[name], root: join(dir, name), clock });
      sandboxes.set(ids[name], sandbox);
      cleanups.push(() => sandbox.close());
      return { validator, name, id: ids[name], sandbox };
    };
    const amber = createNode('amber');
    const birch = createNode('birch');
    for (const node of [amber, birch]) {
      await setUpNode(chain, node, {
        guarded,
        deployment: cloud.deployment,
        main: options.guardMain,
        guard: options.defaults === true ? { timing: {} } : {},
      });
    }
    await chain.start();
    const getContext = (role: keyof typeof operatorArns): Context =>
      cloudContext(cloud, operatorArns[role], createSilentOutput(progress));
    const scenario =
      options.defaults === true ? withDefaultTiming(options.scenario) : options.scenario;
    if (guarded) {
      progress('Sealing a new key, and applying validators.yaml.');
      await enrol({ getContext, chain, dir }, scenario, options.withSlack);
    }
    return { chain, cloud, amber, birch, dir, slack, getContext, close };
  } catch (error) {
    await close();
    throw error;
  }
};
