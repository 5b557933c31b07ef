import type { HistoryEvent } from '../../../core/failover/history.ts';
import { failover } from '../../operations/move/failover.ts';
import { lowerFloor } from '../../operations/move/lower-floor.ts';
import type { StepAttempt } from '../../../core/view/failover.ts';
import { listOperatorSteps } from '../../../core/view/steps.ts';
import { BatonError } from '../../../core/errors.ts';
import { executionName, validatorId, type ExecutionName } from '../../../core/safety/ids.ts';
import { elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { getHeight } from '../../../core/safety/watermark.ts';
import { findEnding } from '../../../core/view/signing-status.ts';
import { stack } from '../../../local/deployment.ts';
import { toConsoleDeps } from '../../operations/sandbox/web/deps.ts';
import { startWeb } from '../../operations/sandbox/web/server.ts';
import { runFault, type Signature } from '../../../local/fault-run.ts';
import { until } from '../../../local/until.ts';
import { createResponder } from './operators.ts';
import { isSignedTwice, toWitness } from '../../operations/sandbox/chain.ts';
import { recoverCold } from './cold-recovery.ts';
import { validator } from '../../operations/sandbox/enrol.ts';
import type { DrillOptions, DrillResult } from './options.ts';
import { untilSigned, untilStandbyReady, untilSteady, untilWatched } from './ready.ts';
import { scenarios, type Scenario } from '../../operations/sandbox/scenarios.ts';
import { formatFindings } from './summary.ts';
import { startWorld, type World, rethrowWithGuardLogs } from '../../operations/sandbox/world.ts';

/**
 * Runs one drill: starts a healthy validator, injects a fault, follows Baton's response, and checks
 * the chain afterwards.
 */

const id = validatorId.parse(validator);

const describeTrigger = (scenario: Scenario): string => {
  if (scenario.byAlarm)
    return `The alarm ${stack}-failover-${validator} fires and starts a failover`;
  if (scenario.cold) return 'The recovery starts';
  if (scenario.byOperator) return 'The operator robin requests a failover';
  if (scenario.fault === 'none') return 'The operator robin requests a switchover';
  return 'Baton detects the missed blocks and starts a failover';
};

const formatStep = ({ state, sentence, failed }: StepAttempt, { fault }: Scenario): string[] => {
  // The workflow's own message asks for the repair of a node that ends with the drill.
  if (state === 'Rejoin' && failed && fault !== 'none') {
    return [
      'Rejoin: amber stays in quarantine, as expected after this fault. It gets no key until it is repaired.',
    ];
  }
  const line = `${state}: ${failed ? 'FAILED: ' : ''}${sentence}`;
  return state === 'Assess' ? line.split(/ (?=Reason: )/) : [line];
};

class Drill {
  readonly #options: DrillOptions;
  readonly #scenario: Scenario;
  readonly #world: World;
  readonly #startedMs: MonotonicMs;
  /** When the first execution started. */
  verdictMs: MonotonicMs;
  lastExecution: ExecutionName | null = null;
  /** How the last execution ended: SUCCEEDED, or the name of its failure state. */
  end = '';
  downMs: number | null = null;
  /** How many executions started before the fault. */
  #earlierExecutions = 0;
  #cause = '';
  #summary = '';

  constructor(options: DrillOptions, world: World, startedMs: MonotonicMs) {
    this.#options = options;
    this.#scenario = scenarios[options.scenario];
    this.#world = world;
    this.#startedMs = startedMs;
    this.verdictMs = startedMs;
  }

  report(message: string): void {
    this.#options.report(message, this.#options.clock.monotonicMs() - this.#startedMs);
  }

  async becomeHealthy(): Promise<void> {
    const { chain, cloud, amber, getContext } = this.#world;
    await untilSigned(this.#options.clock, chain).catch(rethrowWithGuardLogs([amber]));
    this.report(
      this.#scenario.cold
        ? 'amber is signing, and has no standby. birch is a new machine that is not in the configuration.'
        : 'amber holds the key and is signing. birch is the standby.',
    );
    await untilStandbyReady(getContext('requester'));
    await cloud.startSchedules();
    await untilWatched(getContext('requester'));
    this.report('Baton sees the signatures through two RPC endpoints. The validator is healthy.');
  }

  async becomeSteady(): Promise<void> {
    const { cloud, getContext } = this.#world;
    await untilSteady(getContext('requester'), cloud);
    this.#earlierExecutions = cloud.states.executions().length;
  }

  /** From now on the chain advances only while the holder signs. */
  async #makeValidatorEssential(): Promise<void> {
    const { chain } = this.#world;
    const explanation = await chain.makeValidatorEssential();
    const head = await chain.head();
    await until(
      this.#options.clock,
      60_000,
      'two blocks with the validator',
      async () => (await chain.head()) >= head + 2,
    );
    this.report(explanation);
  }

  async break(): Promise<void> {
    const { chain, amber } = this.#world;
    if (this.#scenario.haltsChain) await this.#makeValidatorEssential();
    const { fault, about } = this.#scenario;
    if (fault === 'crash') await chain.breakProcess(amber);
    if (fault === 'freeze') amber.sandbox.freeze();
    if (fault === 'cut') amber.sandbox.cut();
    if (fault === 'destroy') await amber.sandbox.destroy();
    if (this.#scenario.byAlarm)
      await this.#world.cloud.triggerAlarm(`${stack}-failover-${validator}`);
    this.report(fault === 'none' ? `Scenario: ${about}.` : `Fault: ${about}.`);
  }

  async #startExecution(): Promise<ExecutionName> {
    const { cloud, getContext } = this.#world;
    if (this.#scenario.fault === 'none') {
      await failover(getContext('requester'), validator, {
        kind: 'switchover',
        to: 'birch',
        reason: 'a drill',
        wait: false,
      });
    }
    if (this.#scenario.byOperator) {
      await failover(getContext('requester'), validator, {
        kind: 'failover',
        reason: 'amber is frozen and unreachable',
        wait: false,
      });
    }
    if (this.#scenario.cold) {
      await recoverCold(this.#world, this.#options.clock, (message) => {
        this.report(message);
      });
    }
    const started = await until(
      this.#options.clock,
      60_000,
      'the start of a failover',
      async () => cloud.states.executions()[this.#earlierExecutions],
    );
    this.report(`${describeTrigger(this.#scenario)} (execution ${started.name}).`);
    return executionName.parse(started.name);
  }

  /** What an operator runs after a failover whose new holder stays silent. */
  async #lowerFloor(): Promise<ExecutionName> {
    const options = {
      reason: 'amber and its disk are lost',
      yes: true,
      wait: false,
    };
    const { json } = await lowerFloor(this.#world.getContext('requester'), validator, options);
    const execution = executionName.parse(json['execution']);
    this.report(`The operator robin runs baton lower-floor (execution ${execution}).`);
    return execution;
  }

  async #comeBackOnce(state: { back: boolean }): Promise<void> {
    const { chain, amber, birch, getContext } = this.#world;
    if (state.back || !this.#scenario.comesBack) return;
    const lease = await getContext('requester').lease.read(id);
    if (lease?.holder !== birch.id || lease.phase !== 'HELD') return;
    state.back = true;
    chain.repair(amber);
    if (this.#scenario.fault === 'freeze') amber.sandbox.thaw();
    if (this.#scenario.fault === 'cut') amber.sandbox.heal();
    if (this.#scenario.fault !== 'crash') {
      this.report('amber comes back while birch is signing.');
    }
  }

  /**
   * Follows the execution to its end, and reports each step.
   * @returns the new holder's first signature on the chain.
   */
  async #follow(execution: ExecutionName): Promise<Signature | null> {
    const { getContext, chain, birch } = this.#world;
    const { workflow, lease } = getContext('requester');
    const respondIfPending = createResponder(this.#options, this.#world, (message) => {
      this.report(message);
    });
    const back = { back: false };
    let reportedSteps = 0;
    let lastMessage = '';
    let releasedAt: number | null = null;
    let firstNew: Signature | null = null;
    const reportSteps = async (): Promise<HistoryEvent[]> => {
      const events = await workflow.history(execution);
      const steps = listOperatorSteps(events, { pollGapMs: Infinity }).filter(
        ({ sentence }) => sentence !== '',
      );

      for (const step of steps.slice(reportedSteps)) {
        for (const line of formatStep(step, this.#scenario)) this.report(line);
        lastMessage = step.sentence;
      }
      reportedSteps = Math.max(reportedSteps, steps.length);
      return events;
    };
    const ended = await until(
      this.#options.clock,
      this.#options.slack ? 3_600_000 : 240_000,
      'the end of the failover',
      async () => {
        await respondIfPending();
        const current = await lease.read(id);
        // `lower-floor` may lower the starting watermark, in a term of its own.
        if (current?.holder === birch.id)
          releasedAt = current.watermark ? getHeight(current.watermark) : 0;
        if (releasedAt !== null) firstNew ??= await chain.firstSignedAbove(releasedAt);
        await this.#comeBackOnce(back);
        const described = await workflow.describe(execution);
        await reportSteps();
        return described.status === 'RUNNING' ? null : described;
      },
    );
    this.lastExecution = execution;
    this.end = ended.status === 'SUCCEEDED' ? 'SUCCEEDED' : (ended.error ?? ended.status);
    this.#cause = ended.cause ?? ended.sentence ?? '';
    const { what, downMs } = findEnding(ended, await reportSteps());
    this.downMs = downMs ?? null;
    // The ending repeats the message of Rejoin, which is the line above it.
    this.#summary = what.replace(` ${lastMessage}`, '');
    return firstNew;
  }

  /** Follows every execution of the scenario. Returns the new holder's first signature. */
  async untilTakeover(): Promise<Signature | null> {
    const execution = await this.#startExecution();
    this.verdictMs = this.#options.clock.monotonicMs();
    let takeover = await this.#follow(execution);
    // Watch and an operator started at the same moment, and the other execution was first.
    const waiting =
      this.end === 'Joined' && (await this.#world.getContext('requester').approvals.waiting(id));
    if (waiting) takeover = await this.#follow(waiting.execution);
    if (this.#scenario.lowersFloor) {
      this.report(`The workflow ended as ${this.end}: ${this.#cause}`);
      takeover = await this.#follow(await this.#lowerFloor());
    }
    this.report(
      this.end === 'SUCCEEDED'
        ? `Done: ${this.#summary}`
        : `The workflow ended as ${this.end}: ${this.#cause}`,
    );
    return takeover;
  }
}

const drillGuarded = async (
  options: DrillOptions,
  world: World,
  startedMs: MonotonicMs,
): Promise<DrillResult> => {
  const { clock } = options;
  const scenario = scenarios[options.scenario];
  const drill = new Drill(options, world, startedMs);
  const {
    takeover,
    faultMs,
    counts: findings,
  } = await runFault({
    clock,
    witness: toWitness(world.chain),
    untilSigning: async () => {
      await drill.becomeHealthy();
      await options.web?.healthy?.();
      await drill.becomeSteady();
    },
    inject: () => drill.break(),
    untilTakeover: () => drill.untilTakeover(),
  });
  const { end, verdictMs } = drill;
  const lease = await world.getContext('requester').lease.read(id);
  const signedTwice = isSignedTwice(findings);
  const hasExpectedHolder =
    lease?.holder === world[scenario.holder].id &&
    (scenario.holder === 'birch') === (takeover !== null);
  const called = world.cloud.published.filter(
    ({ attributes: { kind, execution, over } }) =>
      kind === 'ended' && execution === drill.lastExecution && over === undefined,
  ).length;
  const wasAlerted = scenario.end === 'SUCCEEDED' || scenario.end === 'Denied' || called > 0;
  const toSignatureMs = takeover === null ? null : elapsedMs(verdictMs, takeover.atMs);
  return {
    ok: !signedTwice && end === scenario.end && hasExpectedHolder && wasAlerted,
    signedTwice,
    scenario: scenario.name,
    chain: options.chain,
    end,
    expectedEnd: scenario.end,
    findings,
    verdictToSignatureMs: toSignatureMs,
    faultToVerdictMs: scenario.fault === 'none' ? null : elapsedMs(faultMs, verdictMs),
    downMs: drill.downMs,
    totalMs: elapsedMs(startedMs, clock.monotonicMs()),
    called,
    sentence: formatFindings(findings),
  };
};

/**
 * The negative control: does what a tool without proof does when it cannot reach the holder. The
 * drill must detect the double signing.
 */
const drillUnguarded = async (
  options: DrillOptions,
  world: World,
  startedMs: MonotonicMs,
): Promise<DrillResult> => {
  const { clock } = options;
  const { chain, amber, birch } = world;
  const drill = new Drill(options, world, startedMs);
  const { counts: findings } = await runFault({
    clock,
    witness: toWitness(chain),
    untilSigning: async () => {
      await amber.sandbox.systemctl('start', chain.unitName);
      await untilSigned(clock, chain);
      drill.report('amber is signing with a key on its own disk, without a guard.');
    },
    inject: async () => {
      amber.sandbox.cut();
      drill.report('Fault: amber becomes unreachable from AWS, but keeps signing.');
      await birch.sandbox.systemctl('start', chain.unitName);
      drill.report('birch starts with the same key, without proof that amber has stopped.');
    },
    control: { timeoutMs: 90_000, fired: isSignedTwice },
  });
  const signedTwice = isSignedTwice(findings);
  return {
    ok: false,
    signedTwice,
    scenario: 'no-guard',
    chain: options.chain,
    end: 'no-guard',
    expectedEnd: 'no-guard',
    findings,
    verdictToSignatureMs: null,
    faultToVerdictMs: null,
    downMs: null,
    totalMs: elapsedMs(startedMs, clock.monotonicMs()),
    called: 0,
    sentence: signedTwice
      ? formatFindings(findings)
      : 'The drill found no double signing although both nodes had the key, so its check cannot be trusted.',
  };
};

/** Runs the drill, and always stops everything that it started. */
export const runDrill = async (
  options: DrillOptions,
  onWorld: (close: () => Promise<void>) => void,
): Promise<DrillResult> => {
  if (
    options.chain === 'ticker' &&
    options.guarded &&
    scenarios[options.scenario].needsGuardSigner
  ) {
    throw new BatonError(
      'InputInvalid',
      `the scenario ${options.scenario} needs a chain on which the guard signs, and the daemon of the test chain ticker signs by itself`,
      {
        field: '--scenario',
        fix: `baton drill --chain cometbft --scenario ${options.scenario}`,
      },
    );
  }
  const startedMs = options.clock.monotonicMs();
  const report = (line: string): void => {
    options.report(line, elapsedMs(startedMs, options.clock.monotonicMs()));
  };
  report(
    `Starting a simulated AWS, a test chain (${options.chain}) and two nodes, amber and birch.`,
  );
  const world = await startWorld({
    clock: options.clock,
    chain: options.chain,
    scenario: scenarios[options.scenario],
    guarded: options.guarded,
    keep: options.keep,
    built: options.built,
    withSlack: options.slack !== undefined,
    ...(options.onCall ? { onCall: options.onCall } : {}),
    ...(options.guardMain === undefined ? {} : { guardMain: options.guardMain }),
    defaults: options.defaults === true,
    warm: options.guarded,
    progress: report,
    onClose: onWorld,
  });
  let web: Awaited<ReturnType<typeof startWeb>> | null = null;
  try {
    web = options.web
      ? await startWeb(toConsoleDeps(world.getContext('requester'), world.cloud.deployment))
      : null;
    if (web) options.web?.open(web.url);
    if (options.keep) report(`The logs are kept in ${world.dir}`);
    if (world.slack) options.slack?.page(world.slack.server.url);
    const result = await (options.guarded
      ? drillGuarded(options, world, startedMs)
      : drillUnguarded(options, world, startedMs));
    await (options.web?.stay(result.sentence) ?? options.slack?.until());
    return result;
  } finally {
    await web?.close();
    await world.close();
  }
};
