import type { AlertTest } from '../../adapters/aws/stores/alert-test.ts';
import { DrainRecords } from '../../adapters/aws/stores/drain-records.ts';
import type { FenceIntent } from '../../adapters/aws/stores/failover-records.ts';
import { HealthRecords } from '../../adapters/aws/stores/health-records.ts';
import { Incidents } from '../../adapters/aws/stores/incidents.ts';
import { MonitoredRecords } from '../../adapters/aws/stores/monitored-records.ts';
import { MoveBatches } from '../../adapters/aws/stores/move-batches.ts';
import type { Records } from '../../adapters/aws/stores/records.ts';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import type { TableSafety } from '../../adapters/aws/stores/table.ts';
import type { VoteLog } from '../../adapters/aws/stores/vote-log.ts';
import type { WatchRecord } from '../../adapters/aws/stores/watch-records.ts';
import type {
  ExecutionSummary,
  Execution,
  WorkflowEvent,
} from '../../adapters/aws/workflow/workflow.ts';
import { hashJson } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { addSuspicion, type BreakerRecord } from '../../core/failover/limits/breaker.ts';
import type { Pause } from '../../core/failover/limits/pause.ts';
import type { Quarantine, QuarantineNotes } from '../../core/failover/fencing/quarantine.ts';
import type { ClientInfo } from '../../core/guard/client.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import {
  applyWrite,
  type Lease,
  type LeaseWrite,
  type WriteOutcome,
} from '../../core/safety/lease.ts';
import {
  appendVotes,
  toRecordedVotes,
  type RecordedVote,
} from '../../core/safety/recorded-votes.ts';
import type { ReportWithTable, Adoption, TableFacts } from '../../core/safety/table-identity.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import type { WaitsFor } from '../../core/watch/halted-chain.ts';
import type { Baselines } from '../../core/watch/still-signing.ts';
import type { Observation } from '../../core/watch/verdict.ts';
import { LastHeads } from '../../functions/cache/last-heads.ts';
import { LastReports } from '../../functions/cache/last-reports.ts';
import type { Deps, Factories } from '../../functions/middleware/deps.ts';
import { alertDeps, noRelay } from './alerts/alert-deps.ts';
import { createFakeApprovals } from './fake-approvals.ts';
import { amber, birch, makeConfig, makeLease, makeReport, run, v } from './core.ts';
import { createFakeHealthTable } from './fake-health-table.ts';
import { FakeJournal } from './fake-journal.ts';
import { FakeLimits } from './fake-limits.ts';
import { createFakeMachines } from './fake-machines.ts';
import { createFakeMetrics } from './aws/fake-metrics.ts';
import { FakeFences } from './power/remote-power.ts';
import { FakeSlackClient } from './alerts/fake-slack-client.ts';
import { VirtualClock } from './virtual-clock.ts';

const watchKey = (validator: string, vantage: string): string =>
  vantage === 'home' ? validator : `${validator}#${vantage}`;

/**
 * In-memory fakes of every handler dependency. Lease writes go through core's `applyWrite`, and
 * each service can be made to fail.
 */
export class FakeWorld {
  readonly clock = new VirtualClock();
  config: ValidatorConfig = makeConfig();
  lease: Lease | undefined = makeLease();
  reports = new Map<string, ReportWithTable>([
    [amber, makeReport()],
    [birch, makeReport({ node: birch, signing: false })],
  ]);
  /**
   * Nodes whose guard is not running, so their reports do not advance. By default that is the
   * holder.
   */
  silent = new Set<string>([amber]);
  paused: Pause | undefined;
  breaker: BreakerRecord = { suspicions: undefined, clearance: undefined };
  readonly journal = new FakeJournal();
  readonly healthTable = createFakeHealthTable(this.#up.bind(this));
  readonly machines = createFakeMachines();
  /** Task tokens of the executions whose approval requests were replaced. */
  replaced: string[] = [];
  withdrawn: string[] = [];
  readonly limits = new FakeLimits();
  slashed: string | undefined;
  clients = new Map<string, ClientInfo>();
  quarantineNotes = new Map<string, QuarantineNotes>();
  quarantines = new Map<string, Quarantine>();
  approvals = new Map<string, ApprovalRecord>();
  /** The chain baselines taken when an attestation was requested. */
  baselines = new Map<string, Baselines>();
  history: { execution: string; atMs: number }[] = [];
  watched = new Map<string, WatchRecord>();
  watcher = { owner: '', rounds: 0 };
  /** The Watch owner's record, as read-only callers see it. */
  others: { owner: string; generation: number; round: number; atMs?: number } | undefined;
  /** One intent for each fence command of the term. */
  intents: FenceIntent[] = [];
  /** The vote log. */
  votes: RecordedVote[] = [];
  vault: { box: string; dataKey: string; watermark?: Watermark } | undefined = {
    box: 'Ym94',
    dataKey: 'a2V5',
  };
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
  notices: string[] = [];
  readonly slack = new FakeSlackClient();
  /** Decisions that were sent to the workflow, with their task tokens. */
  sentDecisions: { token: string; answer: Record<string, unknown> }[] = [];
  /** Errors that the next attempts to send a decision throw, one each. */
  sendErrors: Error[] = [];
  table: TableSafety = { state: 'safe', sentence: 'The table is in one Region.' };
  /** The table's identity; null if DynamoDB does not report it. */
  identity: TableFacts | null = { id: 'table-1', restored: null };
  adoption: Adoption | undefined;
  readonly fences = new FakeFences();
  alertTest: AlertTest | undefined;
  relay = noRelay();
  /** Validators whose guards were sent a wake-up signal. */
  readonly wakeUps: string[] = [];
  released: { node: string; term: number }[] = [];
  /** Names of the services that throw instead of responding. */
  down = new Set<string>();
  /** Names of the services that return unusable data. */
  broken = new Set<string>();
  randoms = 0;
  settings = { dryRun: false, approvalRequired: false };
  singleOperator = false;
  readonly measured = createFakeMetrics();
  /** If true, the next lease write takes effect but its response is lost. */
  loseReply = false;

  #up(service: string): void {
    if (this.down.has(service)) {
      throw new BatonError('LeaseUnreachable', `${service} gives no answer`, { fix: 'Wait.' });
    }
    if (this.broken.has(service)) {
      throw new BatonError('LeaseInvalid', `${service} cannot be read`, { fix: 'Restore it.' });
    }
  }

  #give<T>(service: string, value: T): T {
    this.#up(service);
    return value;
  }

  write(write: LeaseWrite): WriteOutcome {
    const result = applyWrite(this.lease, write);
    if (result.outcome === 'done') this.lease = result.lease;
    return result;
  }

  #mustWrite(write: LeaseWrite): Lease {
    this.#up('lease');
    const result = this.write(write);
    if (this.loseReply) {
      this.loseReply = false;
      throw new BatonError('LeaseUnreachable', 'the reply was lost', { fix: 'Again.' });
    }
    if (result.outcome === 'done') return result.lease;
    throw new BatonError('StaleTerm', 'refused', { fix: 'baton status' });
  }

  deps(): Deps {
    const votes: Pick<VoteLog, keyof VoteLog> = {
      read: async () => this.#give('votes', this.votes),
      readImported: async () => toRecordedVotes(null, this.vault?.watermark),
      append: async (_, added) => {
        this.votes = appendVotes(this.#give('votes', this.votes), added) ?? this.votes;
      },
    };
    const records: Partial<Records> = {
      votes: votes as VoteLog,
      health: new HealthRecords(this.healthTable),
      monitored: new MonitoredRecords(this.healthTable),
      incidents: new Incidents(createFakeHealthTable(() => undefined)),
      batches: new MoveBatches(this.healthTable),
      drains: new DrainRecords(this.healthTable),
      machines: this.machines,
      journal: this.journal.make(this.#up.bind(this)),
      readConfig: async () => {
        this.#up('config');
        return { config: this.config, hash: hashJson(this.config) };
      },
      readReport: async (_, node) => {
        this.#up('reports');
        const found = this.reports.get(node);
        if (!found) return undefined;
        const { rest: _inItsOwnItem, ...report } = found;
        return {
          ...report,
          sequence:
            report.sequence +
            (this.silent.has(node) ? 0 : Math.floor(this.clock.monotonicMs() / 1_000)),
        };
      },
      readPlaced: async (_, node) => {
        this.#up('reports');
        return this.reports.get(node);
      },
      readClient: async (_, node) => this.clients.get(node),
      readPause: async () => this.#give('pause', this.paused),
      readQuarantine: async (_, node) => this.#give('quarantine', this.quarantines.get(node)),
      readQuarantineNotes: async (_, node) => this.quarantineNotes.get(node),
      writeQuarantineNotes: async (_, node, notes) => void this.quarantineNotes.set(node, notes),
      writeQuarantine: async (_, node, record) => {
        this.#up('quarantine');
        const newer = (this.quarantines.get(node)?.term ?? 0) > record.term;
        if (!newer) this.quarantines.set(node, record);
        return !newer;
      },
      readBreaker: async () => this.#give('breaker', this.breaker),
      suspect: async (seen) => {
        const suspicions = this.#give('breaker', addSuspicion(this.breaker, seen));
        if (suspicions) this.breaker = { ...this.breaker, suspicions };
        return suspicions !== null;
      },
      readVault: async () => this.vault,
      readHistory: async () => this.#give('history', this.history),
      addHistory: async (_, item) => {
        this.history.push(item);
      },
      readFleet: async () => this.#give('fleet', [this.config.id]),
      readWatcher: async () => this.#give('watcher', this.others),
      readFenceIntent: async (_, __, ___, attempt = 0) => this.intents[attempt],
      writeFenceIntent: async (_, __, intent, ___, attempt = 0) => {
        this.intents[attempt] = intent;
      },
      readWatch: async (id, vantage) =>
        this.#give('watch', this.watched.get(watchKey(id, vantage))),
      writeWatch: async (id, vantage, record) => {
        if (record === null) this.watched.delete(watchKey(id, vantage));
        else this.watched.set(watchKey(id, vantage), record);
      },
      takeWatcher: async (_, { owner }) => {
        this.watcher = { owner, rounds: 0 };
      },
      keepWatcher: async (_, { owner }) => {
        this.watcher.rounds += this.watcher.owner === owner ? 1 : 0;
        return this.watcher.owner === owner;
      },
    };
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
      lastReports: new LastReports(),
      lastHeads: new LastHeads(),
      metrics: this.measured,
      records: records as Records,
      limits: this.limits.make(mustBeUp),
      approvals: createFakeApprovals(this.approvals, mustBeUp, this.baselines),
      lease: {
        read: async () => {
          this.#up('lease');
          return this.lease;
        },
        write: async (write) => this.write(write),
        mustWrite: async (write) => this.#mustWrite(write),
        sendWakeSignal: async (validator) => {
          this.wakeUps.push(validator);
          return true;
        },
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
      keys: {
        keyId: 'key-1',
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
      power: {
        off: async () => {
          this.#up('ec2');
          this.powerOffs += 1;
          return this.powerState;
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
        send: async ({ subject }) => {
          this.notices.push(subject);
          return true;
        },
      },
      ...this.fences.parts(mustBeUp),
      ...this.slack.parts(mustBeUp),
      stateMachine: 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
      chains: createFakeChains(this),
      tableCheck: {
        safety: async () => this.table,
        identity: async () => this.identity,
        adoption: async () => this.#give('table', this.adoption),
      },
      ...alertDeps(this, (service) => {
        this.#up(service);
      }),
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
