import { publicHosts, type Hosts, type RelaySettings } from '../../adapters/alerts/index.ts';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import type {
  ExecutionSummary,
  Execution,
  WorkflowEvent,
} from '../../adapters/aws/workflow/workflow.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { BatonError } from '../../core/errors.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import type { WaitsFor } from '../../core/watch/halted-chain.ts';
import type { Observation } from '../../core/watch/verdict.ts';
import { LastHeads } from '../../functions/cache/last-heads.ts';
import type { Deps, Factories } from '../../functions/middleware/deps.ts';
import { run, v } from './core.ts';
import { createFakeMetrics } from './aws/fake-metrics.ts';
import { FakeFences } from './power/remote-power.ts';
import { subscriptions } from './aws/sns.ts';
import { FakeSlackClient } from './alerts/fake-slack-client.ts';
import { respondToStop } from './power/ec2.ts';
import { StoredWorld } from './stored-world.ts';
import type { Principals } from '../../core/problems/obstacles/approvers.ts';

/** Every dependency of a handler: the real stores, and fakes of the other services. */
export class FakeWorld extends StoredWorld {
  /** Task tokens of the executions whose approval requests were replaced. */
  replaced: string[] = [];
  withdrawn: string[] = [];
  slashed: string | undefined;
  sent: string[] = [];
  commandResult: CommandResult = { outcome: 'pending' };
  rejoinResult: CommandResult = { outcome: 'pending' };
  powerState = 'running';
  powerOffs = 0;
  head: number | null = 100;
  /** Results of the next queries for the head. After them, `head` is returned. */
  heads: (number | null)[] = [];
  observe: (vantage: string) => Observation = () => 'signing';
  landed = false;
  /** Results of the next queries for a period without duties. After them, the result is null. */
  quietIn: (number | null)[] = [];
  signedAbove: boolean | null = false;
  /** The validator, and below the duty, that a halted chain is waiting for. */
  waitsFor: WaitsFor = null;
  awaited: Watermark | null = null;
  started: string[] = [];
  inputs: unknown[] = [];
  running = false;
  /** Names of running executions. `described` is what a finished execution returns. */
  executions: ExecutionName[] = [];
  described: Execution = { status: 'SUCCEEDED' };
  events: WorkflowEvent[] = [];
  /** The execution that a console page shows. */
  execution: Execution | undefined;
  /** The executions that Step Functions lists as running. */
  listed: ExecutionSummary[] = [];
  /** The subjects of `published`. */
  notices: string[] = [];
  readonly published: Notice[] = [];
  readonly slack = new FakeSlackClient();
  subscriptions = [subscriptions.email];
  /** Decisions that were sent to the workflow, with their task tokens. */
  sentDecisions: { token: string; answer: Record<string, unknown> }[] = [];
  /** Errors that the next attempts to send a decision throw, one each. */
  sendErrors: Error[] = [];
  readonly fences = new FakeFences();
  relay: { hosts: Hosts; settings: RelaySettings } = {
    hosts: publicHosts,
    settings: { destinations: [] },
  };
  released: { node: string; term: number }[] = [];
  randoms = 0;
  keyState: string | null = 'Enabled';
  principals: Principals = {
    partition: 'aws',
    account: '123456789012',
    users: [],
    roles: ['approver'],
    unstaffedRoles: [],
  };
  settings = { dryRun: false, approvalRequired: false };
  singleOperator = false;
  readonly measured = createFakeMetrics();

  #up(service: string): void {
    if (this.down.has(service)) {
      throw new BatonError('LeaseUnreachable', `${service} gives no answer`, { fix: 'Wait.' });
    }
  }

  #give<T>(service: string, value: T): T {
    this.#up(service);
    return value;
  }

  deps(): Deps {
    const { lease, ...stores } = this.connect();
    const mustBeUp = this.#up.bind(this);
    return {
      clock: this.clock,
      randomHex: (bytes) => (this.randoms += 1).toString(16).padStart(2 * bytes, '0'),
      settings: this.settings,
      singleOperator: this.singleOperator,
      runbooks: '',
      taskCanceller: {
        sendReplaced: async (token) => void this.replaced.push(token),
        sendWithdrawn: async (token) => void this.withdrawn.push(token),
      },
      lastHeads: new LastHeads(),
      metrics: this.measured,
      ...stores,
      // Bound, so that a test can spread it to replace one method.
      lease: {
        read: lease.read.bind(lease),
        write: lease.write.bind(lease),
        mustWrite: lease.mustWrite.bind(lease),
        sendWakeSignal: lease.sendWakeSignal.bind(lease),
      },
      fenceCommand: {
        sendOnce: async ({ node, nonce }) => {
          this.#up('ssm');
          this.sent.push(`${node}/${nonce}`);
          return `c-${this.sent.length}`;
        },
        result: async () => this.commandResult,
      },
      rejoinCommand: {
        sendOnce: async ({ node }) => {
          this.#up('ssm');
          this.sent.push(node);
          return 'c-2';
        },
        result: async () => this.rejoinResult,
      },
      directory: { read: async () => this.#give('iam', this.principals) },
      keys: {
        keyId: 'key-1',
        readState: async () => this.#give('kms', this.keyState),
        checkRelease: async () => {
          if (!this.down.has('kms')) return;
          throw new BatonError('KeyServiceFailed', 'KMS gives no answer', { fix: 'Wait.' });
        },
        releaseTo: async ({ node, term }) => {
          this.#up('kms');
          this.released.push({ node, term });
          return { node, term, box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
        },
      },
      grants: { list: async () => [], revoke: async () => undefined },
      power: {
        off: async () => {
          this.#up('ec2');
          this.powerOffs += 1;
          return respondToStop(this.powerState);
        },
        on: async () => {
          this.#up('ec2');
          this.powerState = 'pending';
        },
        describe: async () => ({
          state: this.powerState,
          hibernates: false,
          reason: '',
          spot: false,
        }),
        state: async () => this.powerState,
        previewStop: async () => ({
          state: this.powerState,
          loss: { instanceType: 'm7i.large', disks: 'none', losesAddress: false },
        }),
        test: async () => this.fences.powerTest,
      },
      workflow: {
        start: async ({ name, input }) => {
          this.#up('workflow');
          this.inputs.push(input);
          const fresh = !this.started.includes(name);
          if (fresh) this.started.push(name);
          return fresh;
        },
        isRunning: async () => {
          this.#up('workflow');
          return this.running;
        },
        running: async () => {
          this.#up('workflow');
          return this.executions;
        },
        describe: async () => {
          this.#up('workflow');
          return this.described;
        },
        history: async () => this.events,
        list: async () => this.#give('workflow', this.listed),
      },
      executions: {
        find: async () => this.#give('executions', this.execution),
        history: async () => this.events,
      },
      decisionSender: {
        sendAnswer: async (token, answer) => {
          const failure = this.sendErrors.shift();
          if (failure) throw failure;
          this.sentDecisions.push({ token, answer });
        },
      },
      notify: {
        send: async (notice) => {
          if (this.down.has('sns')) return false;
          this.notices.push(notice.subject);
          this.published.push(notice);
          return true;
        },
      },
      ...this.fences.parts(mustBeUp),
      ...this.slack.parts(mustBeUp),
      stateMachine: 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
      chains: createFakeChains(this),
      relay: {
        stack: 'baton',
        hosts: this.relay.hosts,
        subscriptions: async () => this.#give('sns', this.subscriptions),
        reach: 'loopback',
        settings: async () => this.#give('relay', this.relay.settings),
      },
      alarmPrefix: 'baton-failover-',
      validatorsMeasured: 50,
      watchShards: 1,
    };
  }
}

/** Wraps dependencies in the factories that handlers take. */
export const toFactories = (deps: Deps): Factories<keyof Deps> =>
  Object.fromEntries(
    Object.entries(deps).map(([name, value]) => [name, () => value as unknown]),
  ) as unknown as Factories<keyof Deps>;

/** The request that Watch sends to Assess. */
export const verdictRequest = {
  validator: v,
  kind: 'failover' as const,
  to: undefined,
  cause: { kind: 'verdict' as const, by: 'watch', reason: 'Failing.' },
  execution: run('one'),
};

export const never = new AbortController().signal;

type ChainField =
  | 'observe'
  | 'head'
  | 'heads'
  | 'slashed'
  | 'landed'
  | 'signedAbove'
  | 'quietIn'
  | 'awaited'
  | 'waitsFor';

/** A fake chain that reports the state set on `world`. */
const createFakeChains = (world: Pick<FakeWorld, ChainField>): Deps['chains'] => ({
  probe: async (_, vantage) => {
    const observation = world.observe(vantage);
    return {
      result: {
        observation,
        head: world.head,
        lastSigned: null,
        sentence: observation,
        ...(world.slashed === undefined ? {} : { slashed: world.slashed }),
        ...(world.waitsFor === null ? {} : { waitsFor: world.waitsFor }),
      },
      memory: { head: world.head, lastSigned: null, stillMs: 0, observation },
    };
  },
  findSignature: async () => ({ signed: world.landed, head: world.head, whole: true }),
  hasSignedAbove: async () => world.signedAbove,
  getHead: async () => (world.heads.length > 0 ? (world.heads.shift() ?? null) : world.head),
  findAwaitedDuty: async () => world.awaited,
  getQuietDelay: async () => world.quietIn.shift() ?? null,
});
