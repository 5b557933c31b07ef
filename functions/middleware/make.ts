import type { z } from 'zod';
import { AlertTests } from '../../adapters/aws/alert-test.ts';
import { Approvals } from '../../adapters/aws/approvals.ts';
import { BatchReads } from '../../adapters/aws/batch.ts';
import * as clients from '../../adapters/aws/clients.ts';
import { FenceTests } from '../../adapters/aws/fence-tests.ts';
import { Limits } from '../../adapters/aws/hourly-limit.ts';
import { surveyMayLag, type Table } from '../../adapters/aws/items.ts';
import { Keys } from '../../adapters/aws/keys.ts';
import { LeaseStore } from '../../adapters/aws/lease.ts';
import { Notify } from '../../adapters/aws/notify.ts';
import { SecretParameter } from '../../adapters/aws/parameter.ts';
import { Power } from '../../adapters/aws/power.ts';
import { PowerSightings } from '../../adapters/aws/power-sightings.ts';
import { elsewhere, homeBy, type ReachPurpose } from '../../adapters/aws/reach.ts';
import { createRecords, type Records } from '../../adapters/aws/records.ts';
import { RelayLog } from '../../adapters/aws/relay-log.ts';
import { Slack } from '../../adapters/aws/slack.ts';
import { SlackParameter } from '../../adapters/aws/slack-settings.ts';
import { SlackThreads } from '../../adapters/aws/slack-threads.ts';
import { Command } from '../../adapters/aws/ssm-command.ts';
import { TableCheck } from '../../adapters/aws/table.ts';
import { TaskAnswers, TaskQuestions } from '../../adapters/aws/task-tokens.ts';
import { Workflow } from '../../adapters/aws/workflow.ts';
import * as everyChain from '../../chains/index.ts';
import type { Clock } from '../../core/safety/time.ts';
import { Redfish } from '../../adapters/power/redfish.ts';
import { redfishSecret } from '../../adapters/power/redfish-session.ts';
import type { ReadSecret, RemoteSwitches } from '../../adapters/power/switch.ts';
import { WebhookSwitch, webhookPowerSecret } from '../../adapters/power/webhook.ts';
import * as destinations from '../../adapters/alerts/index.ts';
import * as runtime from '../../adapters/os/clock.ts';
import type { Relay, Settings } from './deps.ts';
import { variable } from './environment.ts';
import { logFailure } from './log.ts';
import { emf, sparing, type Measure } from './metrics.ts';

/**
 * Makes the real parts from the environment. Each is a function of its own, named by the handler
 * that needs it, so that a bundle holds the SDK clients of its own parts and no other.
 */

const deliverySeconds = 30;
/** Secrets of power that are kept for a minute. */
const mostSecrets = 100;
let known: Table | undefined;
const table = (): Table =>
  (known ??= {
    client: clients.dynamo({ region: variable('BATON_HOME_REGION') }),
    table: variable('BATON_TABLE'),
  });

export const clock = (): Clock => runtime.systemClock;
export const randomHex = (): ((bytes: number) => string) => runtime.randomHex;
export const settings = (): Settings => ({
  dryRun: variable('BATON_DRY_RUN'),
  approvalRequired: variable('BATON_APPROVAL_REQUIRED'),
});
export const measure = (): Measure => sparing(emf());
export const lease = (): LeaseStore => new LeaseStore(table(), logFailure);
export const records = (): Records => createRecords(table());
const lagging = (): Table => ({ ...table(), mayLag: surveyMayLag });
export const surveyRecords = (): Records => createRecords(lagging());
export const surveyFenceTests = (): FenceTests => new FenceTests(lagging());
let many: Table | undefined;
const batched = (): Table => (many ??= { ...table(), batch: new BatchReads(table()) });
/** For whoever reads the items of the whole fleet again and again. */
export const fleetRecords = (): Records => createRecords(batched());
export const fleetLease = (): LeaseStore => new LeaseStore(batched(), logFailure);
export const limits = (): Limits => new Limits(table(), variable('BATON_FAILOVERS_PER_HOUR'));
export const fleetLimits = (): Limits =>
  new Limits(batched(), variable('BATON_FAILOVERS_PER_HOUR'));
export const approvals = (): Approvals => new Approvals(table());
const reach = (purpose: ReachPurpose): Parameters<typeof elsewhere>[0] => ({
  home: homeBy(variable('BATON_STATE_MACHINE'), variable('BATON_KMS_KEY')),
  sts: clients.sts(),
  purpose,
});
const command = (document: string, purpose: ReachPurpose): Command =>
  new Command({
    client: clients.ssm(),
    elsewhere: elsewhere(reach(purpose), clients.ssm),
    document,
    deliverySeconds,
  });
export const fenceCommand = (): Command => command(variable('BATON_FENCE_DOCUMENT'), 'fence');
export const rejoinCommand = (): Command => command(variable('BATON_REJOIN_DOCUMENT'), 'rejoin');
export const keys = (): Keys =>
  new Keys({ client: clients.kms(), keyId: variable('BATON_KMS_KEY') });
export const power = (purpose: ReachPurpose): Power =>
  new Power({ client: clients.ec2(), elsewhere: elsewhere(reach(purpose), clients.ec2) });
export const remotePower = (): RemoteSwitches => {
  const path = variable('BATON_POWER_PATH');
  const loopback = variable('BATON_RELAY_REACH') === 'loopback';
  const sightings = new PowerSightings(table());
  const ssm = clients.ssm();
  const secretOf = <S extends z.ZodType>(schema: S): ReadSecret<z.output<S>> => {
    const fix = 'Put the parameter as docs/fences.md says.';
    const known = new Map<string, SecretParameter<S>>();
    return (name, signal) => {
      const found =
        known.get(name) ??
        new SecretParameter({ client: ssm, name: `${path}${name}`, schema, clock: clock(), fix });
      if (known.size < mostSecrets) known.set(name, found);
      return found.read(signal);
    };
  };
  return {
    redfish: new Redfish({ clock: clock(), secret: secretOf(redfishSecret), sightings, loopback }),
    webhook: new WebhookSwitch({
      clock: clock(),
      randomHex: runtime.randomHex,
      secret: secretOf(webhookPowerSecret),
      sightings,
      loopback,
    }),
  };
};
export const inspectCommand = (): Command =>
  command(variable('BATON_INSPECT_DOCUMENT'), 'fence-test');
export const fenceTests = (): FenceTests => new FenceTests(table());
let failovers: Workflow | undefined;
export const workflow = (): Workflow =>
  (failovers ??= new Workflow({
    client: clients.sfn({ region: variable('BATON_HOME_REGION') }),
    stateMachine: variable('BATON_STATE_MACHINE'),
  }));
export const executions = (): Workflow => workflow();
export const answers = (): TaskAnswers =>
  new TaskAnswers(clients.sfn({ region: variable('BATON_HOME_REGION') }));
export const questions = (): TaskQuestions => new TaskQuestions(clients.sfn());
export const notify = (): Notify =>
  new Notify({ client: clients.sns(), topic: variable('BATON_TOPIC') });
let parameter: SlackParameter | undefined;
export const slackSettings = (): SlackParameter =>
  (parameter ??= new SlackParameter({
    client: clients.ssm(),
    name: variable('BATON_SLACK_PARAMETER'),
    clock: clock(),
  }));
export const slack = (): Slack => new Slack({ settings: slackSettings(), clock: clock() });
export const slackThreads = (): SlackThreads =>
  new SlackThreads({ table: table(), randomHex: runtime.randomHex });
export const stateMachine = (): string => variable('BATON_STATE_MACHINE');
export const chains = (): everyChain.Chains => everyChain.chains;
export const tableCheck = (): TableCheck => new TableCheck(table(), clock());
export const alertTests = (): AlertTests => new AlertTests(table());
export const relayLog = (): RelayLog => new RelayLog(table());
export const relay = (): Relay => {
  const name = variable('BATON_RELAY_PARAMETER');
  const reach = variable('BATON_RELAY_REACH');
  const fix = 'Put the parameter again as docs/alerts.md says.';
  const secrets = new SecretParameter({
    client: clients.ssm(),
    name,
    schema: destinations.relaySettings(reach),
    clock: clock(),
    fix,
  });
  return {
    stack: name.split('/')[1] ?? '',
    hosts: destinations.publicHosts,
    reach,
    settings: (signal) => secrets.read(signal),
  };
};
export const validatorsMeasured = (): number => variable('BATON_VALIDATORS_MEASURED');
export const watchShards = (): number => variable('BATON_WATCH_SHARDS');
export const runbooks = (): string => variable('BATON_RUNBOOKS_URL');
export const alarmPrefix = (): string => variable('BATON_ALARM_PREFIX');
