import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { hashJson } from '../../../core/canonical.ts';
import { suspectAfter } from '../../safety/sim/breaker.ts';
import { keysIn, type Call, type OnCall } from '../../safety/sim/cloud/clients.ts';
import { functionNames } from '../../safety/sim/cloud/lambda.ts';
import { runMinutes, skipHours } from '../../safety/sim/decay/schedules.ts';
import { parsePlannedFault } from '../../safety/sim/faults/faults.ts';
import { simulate } from '../../safety/sim/simulate.ts';
import { concurrentRequests, runWithoutRepair } from '../../safety/sim/on-call.ts';
import { startFleet, type FleetNode } from '../../safety/sim/fleet.ts';
import { getScenario, scenarios } from '../../safety/sim/scenarios.ts';
import { swarmOptions } from '../../safety/sim/faults/swarm.ts';
import { advance, runUnattended } from '../../safety/sim/unattended.ts';
import { World } from '../../safety/sim/world.ts';
import { amber, makeApproval, makeLease, makeReport } from '../../support/core.ts';
import { makePlan } from '../../support/failover.ts';
import { FakeWorld, never } from '../../support/deps.ts';
import { recordAgedCalls } from './age.ts';
import { evaluateAccess, type AccessRequest, type Identity } from './ask.ts';
import { recordConsoleCalls } from './console.ts';
import { recordDeferredCalls } from './deferred.ts';
import { recordDrainCalls } from './drain.ts';
import { recordFenceCalls } from './fences.ts';
import { clientsOfFunction, recordOperatorCalls, storeItem } from './operators.ts';
import { contextKeys, toAccessRequests } from './requests.ts';
import { recordLostMachineCalls, recordRentedCalls, recordSharedMachineCalls } from './power.ts';
import { recordRelayCalls } from './relay.ts';
import { listServiceCalls } from './services.ts';
import { recordSlackCalls } from './slack.ts';
import { recordVantageCalls } from './vantages.ts';
import { resolveStack, vantageParameters, type Stack } from './stack.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { recordFault } from '../../../functions/failover/record-fault.ts';
import { systemClock } from '../../../adapters/os/clock.ts';

/**
 * Records every call that the functions, guards and operators make, and evaluates it against the
 * policies.
 */

/**
 * The simulated nodes share one role and differ by session name. Real nodes' roles would start with
 * this prefix.
 */
const simulated = { NodeRolePrefix: 'node' };

export interface Stacks {
  readonly home: Stack;
  readonly away: Stack;
}

export const stacksForCalls = (): Stacks => {
  const home = resolveStack({
    ...simulated,
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
  });
  const away = resolveStack(
    { ...simulated, ...vantageParameters(home.resolved), VantageName: 'away' },
    { stack: 'baton-away' },
  );
  return { home, away };
};

export interface EvaluatedRequest {
  readonly who: string;
  readonly question: AccessRequest;
  readonly allowed: boolean;
  /** The statements that allowed the request, by policy and Sid. */
  readonly by: readonly string[];
}

/**
 * A node with one validator, and nodes whose role names that validator in the second or the last
 * tag. node-tags.test.ts covers every tag.
 */
const listNodeIdentities = (node: string): Identity[] =>
  ['', '-2', '-16'].map((suffix) => {
    const tags = {
      'baton-node': node,
      'baton-validator': 'other',
      [`baton-validator${suffix}`]: 'hub-1',
    };
    return { policy: 'NodePolicy+AmazonSSMManagedInstanceCore', name: 'node', tags };
  });

const identifyCallers = (call: Call): { name: string; whos: readonly Identity[] } => {
  // The simulator does not run Slack, the relay or the console, so their calls are recorded
  // separately.
  if (
    [
      ...functionNames,
      'Slack',
      'Announce',
      'Relay',
      'AlertTest',
      'Console',
      'TakeRequest',
      'SelfTest',
    ].includes(call.actor)
  ) {
    return { name: call.actor, whos: [{ role: `${call.actor}Role` }] };
  }
  const session = call.arn.slice(call.arn.lastIndexOf('/') + 1);
  if (call.actor.startsWith('guard ')) return { name: 'node', whos: listNodeIdentities(session) };
  const operatorRole = /assumed-role\/(requester|approver|custodian)\//.exec(call.arn)?.[1];
  // A caller without a role of this stack has none of its policies.
  if (operatorRole === undefined) return { name: 'stranger', whos: [] };
  const role = `${operatorRole.slice(0, 1).toUpperCase()}${operatorRole.slice(1)}Role`;
  return { name: operatorRole, whos: [{ role, session }] };
};

/**
 * Gives similar calls the same key. Names, numbers and hashes do not matter to a policy that does
 * not mention them.
 */
const toRequestKey = (request: AccessRequest): string =>
  JSON.stringify(request).replaceAll(/[0-9a-f]{7,}|(?<!validator-)\d+/g, '0');

const selectStacks = ({ home, away }: Stacks, call: Call): readonly Stack[] => {
  // Only the home watcher pings an SSM agent.
  if (call.actor !== 'Watch' || call.service === 'ssm') return [home];
  const key = JSON.stringify(keysIn(call.input));
  // It also drives the drains, which alone need these.
  const isDrainCall = ['ListExecutions', 'DescribeTable'].includes(call.action);
  if (isDrainCall || /"(config##drains|batch#|survey#|table")/.test(key)) return [home];
  // Only the home watcher leaves a message to the survey.
  if (key === '["outbox#topic"]') return [home];
  // Every vantage may record a lost machine.
  if (key.startsWith('["watch##machine') && call.action === 'PutItem') return [home, away];
  if (/#(home|away)"/.test(key)) return [key.includes('#away"') ? away : home];
  return [home, away];
};

const isDecryptOfNode = (request: AccessRequest): boolean =>
  request.action === 'kms:Decrypt' && 'policy' in request.who;

/**
 * KMS also evaluates grants. One applies if its constraint is exactly this context and its grantee
 * is this principal.
 */
const grantKey = (principal: string, context: AccessRequest['context']): string =>
  JSON.stringify([
    principal,
    ...['validator', 'node', 'term'].map(
      (key) => context?.[`kms:EncryptionContext:${key}`] ?? null,
    ),
  ]);

export class Recorder {
  readonly #stacks: Stacks;
  readonly #questions = new Map<string, { name: string; stack: Stack; question: AccessRequest }>();
  readonly #grants = new Set<string>();
  readonly #decrypts: { principal: string; question: AccessRequest }[] = [];

  constructor(stacks: Stacks) {
    this.#stacks = stacks;
  }

  readonly onCall = (call: Call): void => {
    // The validator was enrolled before the run started. Only the grant from that enrolment matters
    // here.
    if (call.arn === 'setup') {
      const pairs = (
        call.input['Constraints'] as { EncryptionContextEquals: Record<string, string> }
      ).EncryptionContextEquals;
      this.#grants.add(grantKey(String(call.input['GranteePrincipal']), contextKeys(pairs)));
      return;
    }
    const { name, whos } = identifyCallers(call);
    for (const stack of selectStacks(this.#stacks, call)) {
      for (const request of whos.flatMap((identity) => toAccessRequests(stack, identity, call))) {
        if (request.action === 'kms:CreateGrant') {
          this.#grants.add(
            grantKey(String(request.context?.['kms:GranteePrincipal']), request.context),
          );
        }
        if (isDecryptOfNode(request) && call.service === 'kms') {
          this.#decrypts.push({ principal: call.arn, question: request });
        } else {
          this.#questions.set(`${stack.resolved.stack} ${toRequestKey(request)}`, {
            name,
            stack,
            question: request,
          });
        }
      }
    }
  };

  /**
   * For every Decrypt by a node: whether a recorded grant covers it, and whether the node's own
   * policy would have allowed it.
   */
  async decrypts(): Promise<readonly { granted: boolean; allowed: boolean }[]> {
    const shapes = new Map(
      this.#decrypts.map((decrypt) => [toRequestKey(decrypt.question), decrypt]),
    );
    return Promise.all(
      [...shapes.values()].map(async ({ principal, question: request }) => ({
        granted: this.#grants.has(grantKey(principal, request.context)),
        allowed: (await evaluateAccess(this.#stacks.home, request)).allowed,
      })),
    );
  }

  /** Records a request to the approvals endpoint, signed by the role that the route is for. */
  readonly onRequest = (method: string, path: string): void => {
    const { resolved } = this.#stacks.home;
    const api = `arn:${resolved.partition}:execute-api:${resolved.region}:${resolved.account}:${resolved.ref('ApprovalsApi')}`;
    const request = {
      who: { role: path === '/answers' ? 'ApproverRole' : 'RequesterRole' },
      action: 'execute-api:Invoke',
      resource: `${api}/$default/${method}${path}`,
    };
    this.#questions.set(toRequestKey(request), {
      name: path === '/answers' ? 'approver' : 'requester',
      stack: this.#stacks.home,
      question: request,
    });
  };

  /** Adds the calls that AWS services make under the stack's roles, derived from its resources. */
  addServices(): void {
    const { home, away } = this.#stacks;
    for (const stack of [home, away]) {
      for (const { name, question: request } of listServiceCalls(stack)) {
        this.#questions.set(`${stack.resolved.stack} ${JSON.stringify(request)}`, {
          name,
          stack,
          question: request,
        });
      }
    }
  }

  async answers(): Promise<readonly EvaluatedRequest[]> {
    const requests: EvaluatedRequest[] = [];
    for (const { name, stack, question: request } of this.#questions.values()) {
      requests.push({ who: name, question: request, ...(await evaluateAccess(stack, request)) });
    }
    return requests;
  }
}

const boot = (world: World): void => {
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
};

const runFor = async (world: World, ms: number): Promise<void> => {
  await world.scheduler.run(
    ms,
    () => false,
    () => undefined,
  );
  world.scheduler.end();
};

/** A validator that Baton only watches: it notifies operators and starts no failover. */
const recordWatchOnly = async (onCall: OnCall): Promise<void> => {
  const world = new World({
    seed: 1,
    scenario: { ...getScenario('watched'), mode: 'watch' as 'auto' },
    onCall,
  });
  boot(world);
  world.scenario.begin(world);
  const hasNotified = (): boolean => world.notices.length > 0;
  await world.scheduler.run(120_000, hasNotified, () => undefined);
  world.scheduler.end();
};

/** A move to a spare that has room for only one of two validators. */
const recordReservation = async (onCall: OnCall): Promise<void> => {
  const nodes = (): FleetNode[] => ['amber', { name: 'birch', capacity: 1 }];
  const world = await startFleet({
    validators: 2,
    mode: 'auto',
    nodes,
    onCall: (call) => {
      if (call.actor === 'Assess' || call.actor === 'TakeTerm') onCall(call);
    },
  });
  world.startByOperator('switchover', 0);
  await advance(world, 15_000);
  world.scheduler.end();
};

/** TakeTerm reads the attempts only for a daemon that needs its key to run. */
const recordFaultOfDaemon = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const { dynamo } = clientsOfFunction('TakeTerm', world.services, onCall);
  const records = createRecords({ client: dynamo, table: tableName });
  const config = { ...world.config, chain: { kind: 'systemd' } };
  const move = {
    config,
    plan: makePlan(new FakeWorld()),
    lease: makeLease(),
    reports: [makeReport()],
  };
  await recordFault({ records, clock: systemClock }, move, never);
};

/** The holder relinquishes, but the only accepted proof cannot be had, so it is reinstated. */
const recordReinstatement = async (onCall: OnCall): Promise<void> => {
  const scenario = { ...getScenario('switchover'), evidence: ['stopped'] };
  const world = new World({ seed: 1, scenario, onCall });
  boot(world);
  world.takeAway('ssm', 60_000, 'errors');
  world.scheduler.after(4_200, 'fault', () => world.scenario.begin(world));
  await runFor(world, 60_000);
};

/**
 * Two watchers withdraw their approval request and delete their stored state. Then Watch records
 * the end of a failover that was stopped.
 */
const recordReconciliation = async (onCall: OnCall): Promise<void> => {
  const recover = (world: World): void => {
    world.startWatch('away', 0);
    world.machine(amber).killNode(40_000);
  };
  await runUnattended({ mode: 'approve', onCall, begin: recover }, 130_000);
  const stopFailover = (world: World): void => {
    world.machine(amber).killNode(1e9);
    world.beforeState('Fence', () => {
      for (const execution of world.states.executions.values()) {
        world.scheduler.after(0, 'fault', () => world.states.stop(execution));
      }
    });
  };
  await runUnattended({ mode: 'auto', onCall, begin: stopFailover }, 60_000);
};

/**
 * A failover that is first refused because KMS is away. A vantage is away during Verify, and SSM
 * during Rejoin, whose schedule later takes the old holder back.
 */
const recordRefusalAndLateRejoin = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('watched'), onCall });
  boot(world);
  world.beforeState('CheckRelease', () => world.takeAway('kms', 10_000, 'errors'));
  world.beforeState('Verify', () => world.takeAway('vantage east', 10_000, 'errors'));
  world.beforeState('Rejoin', () => world.takeAway('ssm', 10_000, 'errors'));
  world.scheduler.after(4_200, 'fault', () => world.scenario.begin(world));
  await runFor(world, 200_000);
};

/**
 * The functions that run alongside a failover: the survey, and an alarm that requests a failover.
 */
const recordBackgroundCalls = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('unreachable'), onCall });
  boot(world);
  world.scheduler.after(11_000, 'fault', () => {
    world.scenario.begin(world);
  });
  const survey = (): void => {
    void world.lambda.invoke('Survey', {}, undefined);
    world.scheduler.after(5_000, 'schedule', survey);
  };
  survey();
  suspectAfter(world, 85_000);
  const detail = {
    alarmName: 'baton-failover-hub-1',
    state: { value: 'ALARM', reason: 'It rings.' },
  };
  const event = {
    id: 'event-1',
    source: 'aws.cloudwatch',
    'detail-type': 'CloudWatch Alarm State Change',
    detail,
  };
  world.scheduler.after(1_000, 'alarm', () => {
    void world.lambda.invoke('StartOnAlarm', event, undefined);
  });
  await runFor(world, 90_000);
};

/** The rehearsal of the release, and a survey with an inspection. */
const recordReadinessChecks = async (onCall: OnCall): Promise<void> => {
  const world = await startFleet({ validators: 1, timing: {}, onCall });
  await runMinutes(world, 1);
  skipHours(world, 1);
  await runMinutes(world, 1);
  world.scheduler.end();
};

/** Watch and the survey read the memberships of an active-active validator that does not sign. */
const recordMemberChecks = async (onCall: OnCall): Promise<void> => {
  const world = await startFleet({ validators: 1, timing: {}, onCall });
  const config = { ...world.config, custody: 'gate' };
  storeItem(world, itemKeys.config(config.id), {
    config: JSON.parse(JSON.stringify(config)) as object,
    hash: hashJson(config),
  });
  for (const machine of world.hosts.values()) machine.pullPlug();
  await runMinutes(world, 1);
  skipHours(world, 1);
  await runMinutes(world, 1);
  world.scheduler.end();
};

/** A quiet fleet in which a drill is due. */
const recordDrill = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover'), onCall });
  boot(world);
  const config = {
    ...world.config,
    policy: {
      ...world.config.policy,
      drill: { everyDays: 1, window: { from: '00:00', to: '23:59' } },
    },
  };
  const pk = itemKeys.config(config.id);
  storeItem(world, pk, {
    config: JSON.parse(JSON.stringify(config)) as object,
    hash: hashJson(config),
  });
  // An earlier, answered approval and then the drill's own, so that it reads both an approval and
  // the lease's claim.
  const record = makeApproval({ validator: config.id, state: 'approved' });
  storeItem(world, itemKeys.approval(record.id), record);
  storeItem(world, itemKeys.approvals(config.id), { open: record.id });
  let started = false;
  const checkForDrill = (): void => {
    void world.lambda.invoke('Drill', {}, undefined).then((reply) => {
      if (reply.ok) {
        started ||=
          (reply.result as { Payload: { execution: string | null } }).Payload.execution !== null;
      }
    });
    world.scheduler.after(2_000, 'schedule', checkForDrill);
  };
  world.startWatch('home', 1_000);
  for (const atMs of [5_000, 45_000]) {
    world.scheduler.after(
      atMs,
      'schedule',
      () => void world.lambda.invoke('Survey', {}, undefined),
    );
  }
  world.scheduler.after(46_000, 'schedule', checkForDrill);
  await runFor(world, 90_000);
  if (!started) throw new Error('no drill was started: its calls are not recorded');
};

/**
 * In a restored and adopted table, a standby takes over. If none is eligible, the holder gets a new
 * term.
 */
const recordInRestoredTable = async (onCall: OnCall, name: string): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario(name), onCall });
  world.table.restore(world.table.copy(), 1);
  const adopted = {
    table: 'table-2',
    validators: [world.config.id],
    without: [],
    by: 'custodian',
    atMs: 1,
  };
  storeItem(world, itemKeys.table(), adopted);
  boot(world);
  const survey = (): void => {
    void world.lambda.invoke('Survey', {}, undefined);
  };
  world.scheduler.after(1_000, 'schedule', survey);
  world.startByOperator('failover', 5_000);
  await runFor(world, 90_000);
};

/** @param seeds The number of runs with random faults, in addition to one run of each scenario. */
export const record = async (seeds: number): Promise<Recorder> => {
  const recorder = new Recorder(stacksForCalls());
  for (const scenario of scenarios) await simulate({ seed: 1, scenario, onCall: recorder.onCall });
  // Fence must search for a command whose response was lost.
  await simulate({
    seed: 1,
    scenario: getScenario('cutoff'),
    planned: [parsePlannedFault('Fence SendCommand#1=lose')],
    onCall: recorder.onCall,
  });
  // The chain refutes this attestation.
  await runWithoutRepair(
    {
      seed: 1,
      scenario: getScenario('unreachable'),
      switches: { falseAttestation: true },
      onCall: recorder.onCall,
    },
    60_000,
  );
  await recordReconciliation(recorder.onCall);
  for (let seed = 1; seed <= seeds; seed += 1) {
    await simulate({ ...swarmOptions(seed), onCall: recorder.onCall });
  }
  await recordWatchOnly(recorder.onCall);
  await recordRefusalAndLateRejoin(recorder.onCall);
  await recordReinstatement(recorder.onCall);
  await runWithoutRepair(
    { seed: 1, scenario: concurrentRequests, onCall: recorder.onCall },
    200_000,
  );
  await recordBackgroundCalls(recorder.onCall);
  await recordReadinessChecks(recorder.onCall);
  await recordMemberChecks(recorder.onCall);
  await recordDrill(recorder.onCall);
  await recordDrainCalls(recorder.onCall);
  for (const name of ['switchover', 'reinstated'])
    await recordInRestoredTable(recorder.onCall, name);
  await recordOperatorCalls(recorder.onCall, recorder.onRequest);
  await recordSlackCalls(recorder.onCall);
  await recordConsoleCalls(recorder.onCall);
  await recordRelayCalls(recorder.onCall);
  await recordVantageCalls(recorder.onCall);
  await recordFenceCalls(recorder.onCall);
  await recordSharedMachineCalls(recorder.onCall);
  await recordLostMachineCalls(recorder.onCall);
  await recordDeferredCalls(recorder.onCall);
  await recordRentedCalls(recorder.onCall);
  await recordReservation(recorder.onCall);
  await recordFaultOfDaemon(recorder.onCall);
  await recordAgedCalls(recorder.onCall);
  recorder.addServices();
  return recorder;
};
