import type { AlertTests } from '../../adapters/aws/alert-test.ts';
import type { Approvals } from '../../adapters/aws/approvals.ts';
import type { FenceTests } from '../../adapters/aws/fence-tests.ts';
import type { Limits } from '../../adapters/aws/hourly-limit.ts';
import type { Keys } from '../../adapters/aws/keys.ts';
import type { LeaseStore } from '../../adapters/aws/lease.ts';
import type { Notify } from '../../adapters/aws/notify.ts';
import type { Power } from '../../adapters/aws/power.ts';
import type { Records } from '../../adapters/aws/records.ts';
import type { RelayLog } from '../../adapters/aws/relay-log.ts';
import type { Slack } from '../../adapters/aws/slack.ts';
import type { SlackParameter } from '../../adapters/aws/slack-settings.ts';
import type { SlackThreads } from '../../adapters/aws/slack-threads.ts';
import type { Command } from '../../adapters/aws/ssm-command.ts';
import type { TableCheck } from '../../adapters/aws/table.ts';
import type { TaskAnswers, TaskQuestions } from '../../adapters/aws/task-tokens.ts';
import type { Workflow } from '../../adapters/aws/workflow.ts';
import type { Chains } from '../../chains/index.ts';
import type { Clock } from '../../core/safety/time.ts';
import type { RemoteSwitches } from '../../adapters/power/switch.ts';
import type { Hosts, Reach, RelaySettings } from '../../adapters/alerts/index.ts';
import type { LastHeads } from '../cache/last-heads.ts';
import type { LastReports } from '../cache/last-reports.ts';
import type { Measure } from './metrics.ts';

/**
 * Everything that handlers work with. Each names in its type which parts it needs; make.ts makes
 * the real ones, tests give their own.
 */
export interface Deps {
  readonly clock: Clock;
  /** `bytes` of randomness, in lower-case hex. */
  readonly randomHex: (bytes: number) => string;
  readonly settings: Settings;
  readonly measure: Measure;
  readonly lease: Pick<LeaseStore, 'read' | 'write' | 'mustWrite' | 'call'>;
  readonly records: Records;
  /** Failovers that start by themselves, counted by chain. */
  readonly limits: Limits;
  readonly approvals: Approvals;
  readonly fenceCommand: Pick<Command, 'sendOnce' | 'result'>;
  readonly rejoinCommand: Pick<Command, 'sendOnce' | 'result'>;
  readonly keys: Pick<Keys, 'releaseTo'>;
  readonly power: Pick<Power, 'off' | 'look' | 'state' | 'test'>;
  /** What cuts the power of machines that are not EC2's. */
  readonly remotePower: RemoteSwitches;
  readonly inspectCommand: Pick<Command, 'sendOnce' | 'result'>;
  readonly fenceTests: Pick<FenceTests, 'read' | 'write'>;
  readonly workflow: Pick<
    Workflow,
    'start' | 'isRunning' | 'describe' | 'history' | 'running' | 'list'
  >;
  /** What executions did, for people to look at. */
  readonly executions: Pick<Workflow, 'find' | 'history'>;
  /** Hands an answer to the execution that waits for it. */
  readonly answers: Pick<TaskAnswers, 'sendAnswer'>;
  /** Ends an execution whose question was replaced. */
  readonly questions: Pick<TaskQuestions, 'sendReplaced'>;
  readonly notify: Pick<Notify, 'send'>;
  readonly slack: Pick<Slack, 'post' | 'update' | 'reply' | 'open'>;
  readonly slackSettings: Pick<SlackParameter, 'read'>;
  readonly slackThreads: Pick<SlackThreads, 'read' | 'add' | 'close' | 'claim' | 'forget'>;
  /** ARN of the failover state machine. */
  readonly stateMachine: string;
  readonly chains: Chains;

  /** What the survey saw in its calls before. */
  readonly lastReports: LastReports;
  readonly lastHeads: LastHeads;
  readonly tableCheck: Pick<TableCheck, 'safety' | 'identity' | 'adoption'>;
  readonly alertTests: Pick<AlertTests, 'read' | 'begin' | 'noteRelays'>;
  readonly relay: Relay;
  readonly relayLog: Pick<RelayLog, 'takenBy' | 'note'>;
  /** The name of an alarm that may start a failover is this and the validator's. */
  readonly alarmPrefix: string;
  /**
   * So many validators of the fleet have figures of their own: each is a metric that is paid for.
   */
  readonly validatorsMeasured: number;
  /** So many watchers share the fleet. */
  readonly watchShards: number;
  /** Where the team reads the runbooks; empty when the stack does not know. */
  readonly runbooks: string;
}

/** Where alerts are passed on to. */
export interface Relay {
  /** Name of the stack, as the keys of alerts begin. */
  readonly stack: string;
  readonly hosts: Hosts;
  readonly reach: Reach;
  /** @throws BatonError ConfigInvalid or WorkflowFailed. */
  readonly settings: (signal: AbortSignal) => Promise<RelaySettings>;
}

/** What the whole stack may do, whatever a validator's policy says. */
export interface Settings {
  /** Nothing is moved: Assess tells what would be done. */
  readonly dryRun: boolean;
  /** Policy `auto` counts as `approve`. */
  readonly approvalRequired: boolean;
}

/** How each needed part is made, at the first call. */
export type Makers<Need extends keyof Deps> = { readonly [K in Need]: () => Deps[K] };
