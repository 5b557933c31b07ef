import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { Ejected } from '../../../../cli/operations/nodes/ejected.ts';
import type { NodeConfig, ValidatorConfig } from '../../../../core/config/config.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import type { Deps } from '../../../../functions/middleware/deps.ts';
import { Chain } from '../../../safety/sim/chain.ts';
import type { LambdaOptions } from '../../../safety/sim/cloud/lambda.ts';
import { Wire } from '../../../safety/sim/cloud/network.ts';
import { Faults } from '../../../safety/sim/faults/faults.ts';
import type { Machine } from '../../../safety/sim/node/machine.ts';
import { Proc } from '../../../safety/sim/node/proc.ts';
import { Checker } from '../../../safety/sim/operator/checker.ts';
import { firstKey } from '../../../safety/sim/operator/keys.ts';
import { Stack } from '../../../safety/sim/operator/stack.ts';
import { Prng } from '../../../safety/sim/prng.ts';
import { Scheduler } from '../../../safety/sim/scheduler.ts';
import { makeConfig } from '../../../support/core.ts';
import { tempDirForTest } from '../../../support/temp-dir.ts';
import { Account } from './account.ts';
import { Node } from './node.ts';
import { createEjectedFolder, writeWatched } from './workstation.ts';

/** The truth about the machines. Baton learns it only by asking them. */
const describeMachines = (count: number): ValidatorConfig => {
  const chain = { kind: 'cometbft', chainId: 'hub', publicKey: firstKey.publicKey };
  const config = makeConfig({ chain });
  const withRole = (node: NodeConfig): NodeConfig => ({
    ...node,
    principal: `arn:aws:sts::123456789012:assumed-role/baton-node-${node.id}/${node.id}`,
  });
  const [, birch] = config.nodes;
  const nodes = [
    ...config.nodes,
    { ...birch, id: 'i-0ceda00000000003', name: 'cedar' } as NodeConfig,
  ];
  return { ...config, nodes: nodes.slice(0, count).map(withRole) };
};

/** Only `baton protect` needs these replies of the simulator to be as in AWS. */
const completeServices = ({ ec2, states }: Stack): void => {
  const serveEc2 = ec2.serve.bind(ec2);
  ec2.canHibernate = () => false;
  ec2.serve = (action, ...rest) =>
    action === 'DescribeInstanceAttribute'
      ? { DisableApiStop: { Value: false } }
      : serveEc2(action, ...rest);
  const serveStates = states.serve.bind(states);
  states.serve = (...request) => {
    const reply = serveStates(...request) as { error?: string };
    return reply.error === '' ? { ...reply, error: undefined } : reply;
  };
};

/**
 * hub-1 signs on amber with its own key. The chain, the guards, the functions and the workflow are
 * those of the simulator, and the administrator's services share its clock.
 */
export class World {
  readonly scheduler = new Scheduler();
  readonly folder = createEjectedFolder();
  readonly file = join(this.folder, 'validators.yaml');
  /** Sees every signature, and knows nothing of Baton. */
  readonly checker = new Checker(() => undefined);
  readonly machines: Machine[] = [];
  readonly wire: Wire;
  readonly chain: Chain;
  readonly account: Account;
  readonly stack: Stack;
  readonly nodes: readonly Node[];
  /** The operator's AWS sign-in. */
  isExpired = false;
  /** When each of the operator's connections works again. */
  readonly lostUntilMs = { aws: 0, chain: 0, ssh: 0 };
  /** What has reached a command. A lost connection that nothing used has not. */
  readonly felt = new Set<string>();
  /** Each is called after every event. */
  readonly observers: (() => void)[] = [() => this.checker.checkSigners(this.machines)];

  constructor(seed: number, nodeCount: number) {
    const { scheduler, machines, checker } = this;
    const random = new Prng(seed);
    const faults = new Faults({ planned: [], chances: {}, random });
    const { clock } = new Proc(scheduler, 'account', { rate: 1, aheadMs: 0 });
    this.wire = new Wire({ scheduler, random, faults });
    const parts = { scheduler, random, wire: this.wire };
    this.chain = new Chain({
      ...parts,
      machines: () => machines,
      maxViewLag: 1,
      forkChance: 0.5,
      watchedKey: ({ chain }) => String(chain['publicKey']),
    });
    this.account = new Account(clock);
    const folder = tempDirForTest('sim-');
    const shared = { ...parts, seed, folder, faults, chain: this.chain, checker, machines };
    this.stack = new Stack(
      'baton',
      { ...shared, custodyKeys: [], log: () => undefined },
      { plant: this.#withStackParameters, isUnattended: true },
    );
    completeServices(this.stack);
    const config = describeMachines(nodeCount);
    const { release } = new Ejected(this.folder);
    const around = { stack: this.stack, account: this.account, clock, config, release };
    this.nodes = config.nodes.map((node) => new Node(node, around));
    writeWatched(this.file, config.id, firstKey.publicKey);
  }

  /** Otherwise the functions would move a key during the dry run. */
  readonly #withStackParameters: LambdaOptions['plant'] =
    (_, action) =>
    (input, given, ...rest) => {
      const deps: Deps = {
        ...given,
        settings: { ...given.settings, dryRun: this.account.isSet('DryRun') },
        singleOperator: this.account.isSet('SingleOperator'),
      };
      return action(input, deps, ...rest);
    };

  async start(): Promise<void> {
    await this.account.start((id) => this.nodes.find(({ machine }) => machine.id === id)?.agent);
    onTestFinished(() => this.scheduler.end());
    this.chain.start();
    this.stack.startWatch(homeVantage);
    await this.pass(10_000);
  }

  /** Virtual time stands still whenever this work uses a real file. */
  whileReadingFiles<T>(work: Promise<T>): Promise<T> {
    this.scheduler.fileUsers += 1;
    return work.finally(() => (this.scheduler.fileUsers -= 1));
  }

  /** Lets virtual time pass. */
  async pass(lengthMs: number, isOver = (): boolean => false): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + lengthMs, isOver, () => {
      for (const observe of this.observers) observe();
    });
  }
}
