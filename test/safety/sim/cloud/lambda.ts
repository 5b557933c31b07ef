import type { z } from 'zod';
import { AlertTests } from '../../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../../adapters/aws/stores/approvals.ts';
import { BatchReads } from '../../../../adapters/aws/stores/batch.ts';
import { createRecords } from '../../../../adapters/aws/stores/records.ts';
import { Command } from '../../../../adapters/aws/fencing/ssm-command.ts';
import { Directory } from '../../../../adapters/aws/directory.ts';
import { parseHome } from '../../../../adapters/aws/reach.ts';
import { ExpiringItems } from '../../../../adapters/aws/stores/expiring-items.ts';
import { Grants } from '../../../../adapters/aws/kms/grants.ts';
import { FenceTests } from '../../../../adapters/aws/stores/fence-tests.ts';
import { Keys } from '../../../../adapters/aws/kms/keys.ts';
import { LeaseStore } from '../../../../adapters/aws/stores/lease.ts';
import { Limits } from '../../../../adapters/aws/stores/hourly-limit.ts';
import { Notify } from '../../../../adapters/aws/messaging/notify.ts';
import { TopicPace } from '../../../../adapters/aws/messaging/pace.ts';
import { Power } from '../../../../adapters/aws/fencing/power.ts';
import { Outbox } from '../../../../adapters/aws/stores/outbox.ts';
import { RelayLog } from '../../../../adapters/aws/stores/relay-log.ts';
import { SlackThreads } from '../../../../adapters/aws/stores/slack-threads.ts';
import { TableCheck } from '../../../../adapters/aws/stores/table.ts';
import { DecisionSender, TaskCanceller } from '../../../../adapters/aws/workflow/task-tokens.ts';
import { Workflow } from '../../../../adapters/aws/workflow/workflow.ts';
import { answer } from '../../../../functions/operators/answer.ts';
import { announce } from '../../../../functions/operators/announce.ts';
import { assess } from '../../../../functions/failover/assess.ts';
import * as contract from '../../../../functions/contract.ts';
import * as tasks from '../../../../functions/failover/contract.ts';
import { fence } from '../../../../functions/failover/fence.ts';
import { reinstate } from '../../../../functions/failover/reinstate.ts';
import { rejoinOrSweep } from '../../../../functions/failover/rejoin.ts';
import { releaseOrCheck } from '../../../../functions/failover/release-key.ts';
import { requestApproval } from '../../../../functions/failover/request-approval.ts';
import { settle } from '../../../../functions/failover/settle.ts';
import { LastHeads } from '../../../../functions/cache/last-heads.ts';
import type { Deps } from '../../../../functions/middleware/deps.ts';
import { withContract, type Action } from '../../../../functions/middleware/handler.ts';
import { logger } from '../../../../functions/middleware/log.ts';
import type { PlainMetric } from '../../../../functions/middleware/metrics.ts';
import { noMetrics } from '../../../support/aws/fake-metrics.ts';
import { noRemotePower } from '../../../support/power/remote-power.ts';
import type { FakeProvider } from '../../../support/power/providers.ts';
import { fenceTest } from '../../../../functions/drills/fence-test.ts';
import { drill } from '../../../../functions/drills/drill.ts';
import { prune } from '../../../../functions/prune/prune.ts';
import { startOnAlarm } from '../../../../functions/watch/start-on-alarm.ts';
import { survey } from '../../../../functions/survey/survey.ts';
import { takeTerm } from '../../../../functions/failover/take-term.ts';
import { verify } from '../../../../functions/failover/verify.ts';
import { watch } from '../../../../functions/watch/watch.ts';
import type { TaskReply } from '../../../../local/asl/tokens.ts';
import { publicHosts } from '../../../../adapters/alerts/index.ts';
import { createClients, type Services } from './clients.ts';
import type { Chain } from '../chain.ts';
import type { CloudTiming } from './cloud-timing.ts';
import { tableName } from '../node/guard-run.ts';
import { functionArn } from './permissions.ts';
import { Proc } from '../node/proc.ts';
import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';
import type { OutageFault } from '../faults/service-outages.ts';
import { connected, type Caller, type Wire } from './network.ts';
import { conclude } from '../../../../functions/failover/conclude.ts';

// Injected faults make the functions log warnings, which would bury the simulator's own output.
logger.setLogLevel('SILENT');

/**
 * Lambda. Each invocation is a separate process with its own clock. It can be slow, duplicated,
 * killed, or keep running past its timeout.
 */

export const stateMachine = 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover';
export const topic = 'arn:aws:sns:us-east-1:123456789012:baton';

type AnyAction = Action<unknown, unknown>;
interface HandlerEntry {
  readonly name: string;
  readonly input: z.ZodType;
  readonly output: z.ZodType;
  readonly act: AnyAction;
}

const defineHandler = (
  name: string,
  schemas: { input: z.ZodType; output: z.ZodType },
  action: unknown,
): HandlerEntry => ({
  name,
  ...schemas,
  act: action as AnyAction,
});

const handlers: Readonly<Record<string, HandlerEntry>> = Object.fromEntries(
  [
    defineHandler('Assess', tasks.assess, assess),
    defineHandler('RequestApproval', tasks.requestApproval, requestApproval),
    defineHandler('TakeTerm', tasks.takeTerm, takeTerm),
    defineHandler('Fence', tasks.fence, fence),
    defineHandler('ReleaseKey', tasks.releaseKeyFunction, releaseOrCheck),
    defineHandler('Verify', tasks.verify, verify),
    defineHandler('Settle', tasks.settle, settle),
    defineHandler('Rejoin', tasks.rejoinFunction, rejoinOrSweep),
    defineHandler('Reinstate', tasks.reinstate, reinstate),
    defineHandler('Conclude', tasks.conclude, conclude),
    defineHandler('Watch', contract.watch, watch),
    defineHandler('Answer', contract.answer, answer),
    defineHandler('Announce', contract.announce, announce),
    defineHandler('Survey', contract.survey, survey),
    defineHandler('Drill', contract.drill, drill),
    defineHandler('FenceTest', contract.fenceTest, fenceTest),
    defineHandler('Prune', contract.prune, prune),
    defineHandler('StartOnAlarm', contract.startOnAlarm, startOnAlarm),
  ].map((entry) => [entry.name, entry]),
);
export const functionNames = Object.keys(handlers);

export interface LambdaOptions {
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly wire: Wire;
  readonly services: () => Services;
  readonly chain: Pick<Chain, 'getProbes'>;
  /** The stack's custody key. */
  readonly keyId: string;
  /** How fast the clock of the next invocation runs. */
  readonly rate: () => number;
  /** How far the wall clock of an invocation may be off. */
  readonly maxSkewMs?: number | undefined;
  /** A planted bug, for negative controls. */
  readonly plant?: ((name: string, action: AnyAction) => AnyAction) | undefined;
  readonly timing?: CloudTiming | undefined;
  /** Receives everything that would be logged. */
  readonly onLogged: (text: string) => void;
}

const timeoutsMs: Readonly<Record<string, number>> = {
  Announce: 45_000,
  Answer: 15_000,
  Watch: 120_000,
  Rejoin: 100_000,
  Assess: 50_000,
  Survey: 80_000,
  Drill: 60_000,
  FenceTest: 900_000,
  Prune: 900_000,
};
const usualTimeoutMs = 28_000;
const sdkTimeoutMs = 3_000;
const outageFaults: Readonly<Record<OutageFault, string>> = {
  drop: 'unsent',
  refuse: 'unsent',
  throttle: 'throttled',
  lose: 'lose',
};

export class Lambda {
  /** Set if the machines are rented; see rented.ts. */
  provider: FakeProvider | null = null;
  /** The last value of each metric. */
  readonly metrics = new Map<string, number>();
  /** Every value, for checks/alarms.ts. */
  readonly samples: { atMs: number; by: string; name: PlainMetric; value: number }[] = [];
  /** What the Slack app has posted. Null for a stack without it. */
  slackPosts: { atMs: number; text: string }[] | null = null;
  readonly settings = { dryRun: false, approvalRequired: false };
  readonly #options: LambdaOptions;
  /** One function for each running invocation, which ends it. */
  readonly #running = new Set<() => void>();

  constructor(options: LambdaOptions) {
    this.#options = options;
  }

  #deps(proc: Proc, name: string): Deps {
    const { wire, services, random, chain, keyId } = this.#options;
    const caller: Caller = {
      proc,
      actor: name,
      arn: functionArn(name),
      timeoutMs: sdkTimeoutMs,
      line: () => connected,
    };
    const clients = createClients(wire, services(), caller);
    const table = { client: clients.dynamo, table: tableName };
    const batched = { ...table, batch: new BatchReads(table) };
    const surveyed = name === 'Survey' ? { ...batched, batchesAll: true as const } : table;
    const read = name === 'Watch' ? batched : surveyed;
    const command = (document: string): Command =>
      new Command({ client: clients.ssm, document, deliverySeconds: 30 });
    const records = createRecords(read);
    const randomHex = (bytes: number): string => random.hex(bytes);
    const provider = this.provider?.connect({
      clock: proc.clock,
      randomHex,
      records: records.servers,
    });
    return {
      clock: proc.clock,
      randomHex,
      runbooks: '',
      taskCanceller: new TaskCanceller(clients.sfn),
      lastHeads: new LastHeads(),
      settings: { ...this.settings },
      singleOperator: false,
      metrics: {
        ...noMetrics,
        add: (metric, value) => {
          this.metrics.set(metric, value);
          this.samples.push({ atMs: this.#options.scheduler.nowMs, by: name, name: metric, value });
        },
      },
      lease: new LeaseStore(read),
      records,
      limits: new Limits(read, 5),
      approvals: new Approvals(surveyed),
      fenceCommand: command('baton-fence'),
      rejoinCommand: command('baton-rejoin'),
      keys: new Keys({ client: clients.kms, keyId }),
      directory: new Directory(clients.iam, parseHome(stateMachine, keyId)),
      grants: new Grants({ client: clients.kms, keyId }),
      expiringItems: new ExpiringItems(table),
      power: new Power({ client: clients.ec2 }),
      remotePower: { ...noRemotePower(), ...(provider && { provider }) },
      inspectCommand: command('baton-inspect'),
      fenceTests: new FenceTests(surveyed),
      workflow: new Workflow({ client: clients.sfn, stateMachine }),
      executions: new Workflow({ client: clients.sfn, stateMachine }),
      decisionSender: new DecisionSender(clients.sfn),
      notify: new Notify({ client: clients.sns, topic, pace: new TopicPace(table, proc.clock) }),
      slack: {
        post: async (message) => {
          const { slackPosts: posts } = this;
          if (!posts || wire.outages.draw('slack', name)) return null;
          posts.push({ atMs: this.#options.scheduler.nowMs, text: JSON.stringify(message) });
          return { channel: 'C0BATON', ts: `1700000000.${String(posts.length).padStart(6, '0')}` };
        },
        update: async () => false,
        reply: async () => false,
        open: async () => false,
        checkToken: async () => false,
      },
      slackThreads: new SlackThreads({ table, randomHex: (bytes) => random.hex(bytes) }),
      stateMachine,
      slackSettings: { read: async () => null },
      chains: chain.getProbes(caller),
      tableCheck: new TableCheck(table),
      alertTests: new AlertTests(table),
      // The simulator has no relay, like the template by default.
      relay: {
        stack: 'baton',
        hosts: publicHosts,
        reach: 'public',
        settings: () => Promise.reject(new Error('there is no relay')),
        subscriptions: async () => [],
      },
      outbox: new Outbox(table),
      relayLog: new RelayLog(table),
      alarmPrefix: 'baton-failover-',
      validatorsMeasured: 50,
      watchShards: 1,
    };
  }

  /** Ends every running invocation, as an outage of the service does. */
  killAll(): void {
    for (const kill of this.#running) kill();
  }

  /** One invocation. `planned` is one of `taskFaults` in faults.ts. */
  invoke(name: string, payload: unknown, planned: string | undefined): Promise<TaskReply> {
    const { timing } = this.#options;
    const run = (): Promise<TaskReply> => this.#invoke(name, payload, planned);
    return timing ? timing.invoke(name, run) : run();
  }

  #invoke(name: string, payload: unknown, planned: string | undefined): Promise<TaskReply> {
    const outage = this.#options.wire.outages.draw('lambda', name);
    const fault = outage === undefined ? planned : outageFaults[outage];
    const failed = (error: string): TaskReply => ({
      ok: false,
      error,
      cause: JSON.stringify({ errorType: error, errorMessage: error }),
    });
    if (fault === 'throttled') return Promise.resolve(failed('Lambda.TooManyRequestsException'));
    if (fault === 'unsent') return Promise.resolve(failed('Lambda.ServiceException'));
    return new Promise((resolve) => {
      this.#run(name, payload, fault, (reply) => {
        resolve(fault === 'lose' ? failed('Lambda.Unknown') : reply);
      });
      if (fault === 'twice') this.#run(name, payload, undefined, resolve);
    });
  }

  #run(
    name: string,
    payload: unknown,
    fault: string | undefined,
    reply: (reply: TaskReply) => void,
  ): void {
    const { scheduler, random, maxSkewMs = 2_000 } = this.#options;
    const rate = this.#options.rate();
    const proc = new Proc(scheduler, name, {
      rate,
      aheadMs: random.between(-maxSkewMs, maxSkewMs),
    });
    const timeoutMs = timeoutsMs[name] ?? usualTimeoutMs;
    const startMs = fault === 'slow' ? random.between(500, 6_000) : random.between(1, 30);
    const failed = (error: string, message: string): void => {
      this.#options.onLogged(message);
      reply({
        ok: false,
        error,
        cause: JSON.stringify({ errorType: error, errorMessage: message }),
      });
    };
    const kill = (): void => {
      proc.kill();
      failed('Lambda.Unknown', 'The process ended');
    };
    this.#running.add(kill);
    scheduler.after(startMs, name, () => {
      if (proc.dead) return;
      const endsMs = scheduler.nowMs + timeoutMs;
      const handler = this.#handler(name, proc);
      const context = { getRemainingTimeInMillis: () => Math.max(0, endsMs - scheduler.nowMs) };
      handler(payload, context).then(
        (result) => {
          const { sentence: message } = result as { sentence?: string };
          this.#options.onLogged(message ?? '');
          reply({ ok: true, result: { Payload: JSON.parse(JSON.stringify(result)) as unknown } });
        },
        (error: unknown) => {
          const { name: kind, message, fix = '' } = error as Error & { fix?: string };
          this.#options.onLogged(fix);
          failed(kind, message);
        },
      );
    });
    scheduler.after(startMs + timeoutMs, name, () => {
      this.#running.delete(kill);
      failed('Sandbox.Timedout', 'Task timed out');
      if (fault !== 'zombie') proc.kill();
    });
    if (fault === 'crash') {
      scheduler.after(startMs + random.between(0, random.chance(0.5) ? 200 : 3_000), name, kill);
    }
    if (fault === 'zombie') {
      scheduler.after(startMs + random.between(0, random.chance(0.5) ? 200 : 3_000), name, () => {
        proc.pause();
        scheduler.after(random.between(2_000, 45_000), `${name}, late`, () => {
          proc.resume();
        });
      });
    }
  }

  #handler(name: string, proc: Proc): ReturnType<typeof withContract> {
    const entry = handlers[name];
    if (!entry) throw new Error(`there is no function ${name}`);
    const action = this.#options.plant ? this.#options.plant(name, entry.act) : entry.act;
    return withContract({ name, input: entry.input, output: entry.output }, action, () =>
      this.#deps(proc, name),
    );
  }
}
