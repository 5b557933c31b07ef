import type { HistoryEvent } from '../../core/failover/history.ts';
import { failover } from '../failover/failover.ts';
import { lowerFloor } from '../lower-floor.ts';
import { listOperatorSteps } from '../../core/view/steps.ts';
import { BatonError } from '../../core/errors.ts';
import { executionName, validatorId, type ExecutionName } from '../../core/safety/ids.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { getHeight } from '../../core/safety/watermark.ts';
import { findEnding } from '../../core/view/signing-status.ts';
import { stack } from '../../local/deployment.ts';
import { consoleDeps } from '../local/web/deps.ts';
import { startWeb } from '../local/web/server.ts';
import { runFault, type Signature } from '../../local/fault-run.ts';
import { until } from '../../local/until.ts';
import { answersOf } from './answers.ts';
import { isSignedTwice, toWitness, type Findings } from './chain.ts';
import { recoverCold } from './cold.ts';
import { validator } from './enrol.ts';
import type { DrillOptions, DrillResult } from './options.ts';
import { untilSigned, untilStandbyReady, untilWatched } from './ready.ts';
import { scenarios, type Scenario } from './scenarios.ts';
import { makeWorld, type World } from './world.ts';

/**
 * One drill from start to end: a healthy validator, a fault, what Baton does about it, and what the
 * chain says afterwards.
 */

const id = validatorId.parse(validator);

class Drill {
  readonly #options: DrillOptions;
  readonly #scenario: Scenario;
  readonly #world: World;
  readonly #startedMs: MonotonicMs;
  /** When the first execution started. */
  verdictMs: MonotonicMs;
  /** How the last execution ended: SUCCEEDED, or the name of its failure. */
  end = '';
  #cause = '';
  #summary = '';

  constructor(options: DrillOptions, world: World, startedMs: MonotonicMs) {
    this.#options = options;
    this.#scenario = scenarios[options.scenario];
    this.#world = world;
    this.#startedMs = startedMs;
    this.verdictMs = startedMs;
  }

  tell(sentence: string): void {
    this.#options.tell(sentence, this.#options.clock.monotonicMs() - this.#startedMs);
  }

  async becomeHealthy(): Promise<void> {
    const { chain, cloud, contextOf } = this.#world;
    await untilSigned(this.#options.clock, chain);
    this.tell(
      this.#scenario.cold
        ? 'amber signs, alone; birch is a fresh machine that no configuration names.'
        : 'amber signs; birch is its standby.',
    );
    await untilStandbyReady(contextOf('requester'));
    await cloud.startSchedules();
    await untilWatched(contextOf('requester'));
    this.tell('The watch sees its signatures from two vantages: healthy.');
  }

  /** The chain goes on with the active, and not without it. */
  async #beNeeded(): Promise<void> {
    const { chain } = this.#world;
    const why = await chain.needValidator();
    const head = await chain.head();
    await until(
      this.#options.clock,
      60_000,
      'two blocks with the validator',
      async () => (await chain.head()) >= head + 2,
    );
    this.tell(why);
  }

  async break(): Promise<void> {
    const { chain, amber } = this.#world;
    if (this.#scenario.needed) await this.#beNeeded();
    const { fault, about } = this.#scenario;
    if (fault === 'crash') await chain.breakProcess(amber);
    if (fault === 'freeze') amber.sandbox.freeze();
    if (fault === 'cut') amber.sandbox.cut();
    if (fault === 'destroy') await amber.sandbox.destroy();
    if (this.#scenario.byAlarm) await this.#world.cloud.ring(`${stack}-failover-${validator}`);
    this.tell(fault === 'none' ? `Asked for: ${about}.` : `Broken: ${about}.`);
  }

  async #executionStarts(): Promise<ExecutionName> {
    const { cloud, contextOf } = this.#world;
    if (this.#scenario.fault === 'none') {
      await failover(contextOf('requester'), validator, {
        kind: 'switchover',
        to: 'birch',
        reason: 'a drill',
        wait: false,
      });
    }
    if (this.#scenario.byPerson) {
      await failover(contextOf('requester'), validator, {
        kind: 'failover',
        reason: 'amber hangs, and nothing reaches it',
        wait: false,
      });
    }
    if (this.#scenario.cold) {
      await recoverCold(this.#world, this.#options.clock, (sentence) => {
        this.tell(sentence);
      });
    }
    const found = await until(
      this.#options.clock,
      60_000,
      'the start of a failover',
      async () => cloud.states.executions()[0],
    );
    if (this.#scenario.byAlarm) {
      this.tell(`The alarm ${stack}-failover-${validator} rings; ${found.name} has started.`);
    } else if (this.#scenario.cold) this.tell(`${found.name} has started.`);
    else if (this.#scenario.byPerson) {
      this.tell(`robin asks for a failover; ${found.name} has started.`);
    } else {
      this.tell(
        this.#scenario.fault === 'none'
          ? `Switchover ${found.name} has started.`
          : `The verdict is failing; ${found.name} has started.`,
      );
    }
    return executionName.parse(found.name);
  }

  /** As it is typed after a failover whose new holder stays silent. */
  async #lowerFloor(): Promise<ExecutionName> {
    const options = {
      reason: 'the machine of amber is gone, with its disk',
      yes: true,
      wait: false,
    };
    const { json } = await lowerFloor(this.#world.contextOf('requester'), validator, options);
    const execution = executionName.parse(json['execution']);
    this.tell(`robin asks for a lower floor; ${execution} has started.`);
    return execution;
  }

  async #comeBackOnce(state: { back: boolean }): Promise<void> {
    const { chain, amber, birch, contextOf } = this.#world;
    if (state.back || !this.#scenario.comesBack) return;
    const lease = await contextOf('requester').lease.read(id);
    if (lease?.holder !== birch.id || lease.phase !== 'HELD') return;
    state.back = true;
    chain.mend(amber);
    if (this.#scenario.fault === 'freeze') amber.sandbox.thaw();
    if (this.#scenario.fault === 'cut') amber.sandbox.heal();
    if (this.#scenario.fault !== 'crash') {
      this.tell('amber comes back, after birch has begun to sign.');
    }
  }

  /**
   * Follows the execution to its end, telling each step; notes the first signature of the new
   * holder as the chain shows it.
   */
  async #follow(execution: ExecutionName): Promise<Signature | null> {
    const { contextOf, chain, birch } = this.#world;
    const { workflow, lease } = contextOf('requester');
    const answerIfAsked = answersOf(this.#options, this.#world, (sentence) => {
      this.tell(sentence);
    });
    const back = { back: false };
    let told = 0;
    let releasedAt: number | null = null;
    let firstNew: Signature | null = null;
    const tellSteps = async (): Promise<HistoryEvent[]> => {
      const events = await workflow.history(execution);
      const steps = listOperatorSteps(events, { skipPolls: true }).filter(
        ({ sentence }) => sentence !== '',
      );

      for (const { state, sentence, tookMs } of steps.slice(told)) {
        this.tell(`${state}: ${sentence} (${tookMs} ms)`);
      }
      told = Math.max(told, steps.length);
      return events;
    };
    const ended = await until(
      this.#options.clock,
      this.#options.slack ? 3_600_000 : 240_000,
      'the end of the failover',
      async () => {
        await answerIfAsked();
        const now = await lease.read(id);
        // A floor may fall, in a term of its own.
        if (now?.holder === birch.id) releasedAt = now.watermark ? getHeight(now.watermark) : 0;
        if (releasedAt !== null) firstNew ??= await chain.firstSignedAbove(releasedAt);
        await this.#comeBackOnce(back);
        const described = await workflow.describe(execution);
        await tellSteps();
        return described.status === 'RUNNING' ? null : described;
      },
    );
    this.end = ended.status === 'SUCCEEDED' ? 'SUCCEEDED' : (ended.error ?? ended.status);
    this.#cause = ended.cause ?? ended.sentence ?? '';
    this.#summary = findEnding(ended, await tellSteps()).what;
    return firstNew;
  }

  /** Follows every execution of the scenario. Returns the new holder's first signature. */
  async untilTakeover(): Promise<Signature | null> {
    const execution = await this.#executionStarts();
    this.verdictMs = this.#options.clock.monotonicMs();
    let takeover = await this.#follow(execution);
    // Watch and an operator started at the same moment, and the other execution was first.
    const waiting =
      this.end === 'Joined' && (await this.#world.contextOf('requester').approvals.waiting(id));
    if (waiting) takeover = await this.#follow(waiting.execution);
    if (this.#scenario.lowersFloor) {
      this.tell(`It ended in ${this.end}: ${this.#cause}`);
      takeover = await this.#follow(await this.#lowerFloor());
    }
    this.tell(
      this.end === 'SUCCEEDED'
        ? `Done: ${this.#summary}`
        : `It ended in ${this.end}: ${this.#cause}`,
    );
    return takeover;
  }
}

const verdictSentence = (findings: Findings, extra: string): string => {
  if (isSignedTwice(findings)) {
    return `SIGNED TWICE: ${findings.doubleSigned} double signings and ${findings.late} late signatures are on the chain.`;
  }
  return `Nobody signed twice: ${findings.how}; 0 double signings, 0 late signatures.${extra}`;
};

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
    },
    inject: () => drill.break(),
    untilTakeover: () => drill.untilTakeover(),
  });
  const { end, verdictMs } = drill;
  const lease = await world.contextOf('requester').lease.read(id);
  const signedTwice = isSignedTwice(findings);
  const holds =
    lease?.holder === world[scenario.holder].id &&
    (scenario.holder === 'birch') === (takeover !== null);
  const called = world.cloud.published.filter(({ subject }) =>
    subject.includes(scenario.end),
  ).length;
  const personOk = scenario.end === 'SUCCEEDED' || scenario.end === 'Denied' || called > 0;
  const toSignatureMs = takeover === null ? null : elapsedMs(verdictMs, takeover.atMs);
  const extra =
    takeover === null
      ? ` Nobody new signed; ${called} message(s) called a person.`
      : ` Missed duties: ${findings.missed}.`;
  return {
    ok: !signedTwice && end === scenario.end && holds && personOk,
    signedTwice,
    scenario: scenario.name,
    chain: options.chain,
    end,
    expectedEnd: scenario.end,
    findings,
    verdictToSignatureMs: toSignatureMs,
    faultToVerdictMs: scenario.fault === 'none' ? null : elapsedMs(faultMs, verdictMs),
    totalMs: elapsedMs(startedMs, clock.monotonicMs()),
    called,
    sentence: verdictSentence(findings, extra),
  };
};

/**
 * The negative control: what a tool without proof does when it cannot reach the active. It must be
 * found out.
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
      drill.tell('amber signs with the key on its disk; there is no guard.');
    },
    inject: async () => {
      amber.sandbox.cut();
      drill.tell('amber cannot be reached from the cloud. It is not down: it goes on signing.');
      await birch.sandbox.systemctl('start', chain.unitName);
      drill.tell('Without proof, birch is started with the same key.');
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
    totalMs: elapsedMs(startedMs, clock.monotonicMs()),
    called: 0,
    sentence: signedTwice
      ? verdictSentence(findings, '')
      : 'The detector found nothing, although two nodes had the key: the drill itself cannot be trusted.',
  };
};

/** Runs it and ends everything it started, whatever happens. */
export const runDrill = async (
  options: DrillOptions,
  onWorld: (close: () => Promise<void>) => void,
): Promise<DrillResult> => {
  if (options.chain === 'ticker' && options.guarded && scenarios[options.scenario].needsGate) {
    throw new BatonError(
      'InputInvalid',
      `scenario ${options.scenario} is for chains where the guard is the signer; the ticker's daemon signs by itself`,
      {
        field: '--scenario',
        fix: `baton drill --chain cometbft --scenario ${options.scenario}`,
      },
    );
  }
  const startedMs = options.clock.monotonicMs();
  const tell = (line: string): void => {
    options.tell(line, elapsedMs(startedMs, options.clock.monotonicMs()));
  };
  const world = await makeWorld({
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
    progress: tell,
    onClose: onWorld,
  });
  let web: Awaited<ReturnType<typeof startWeb>> | null = null;
  try {
    web = options.web
      ? await startWeb(consoleDeps(world.contextOf('requester'), world.cloud.deployment))
      : null;
    if (web) options.web?.open(web.url);
    tell(
      `Two nodes, amber and birch, a chain (${options.chain}) and the local cloud are up.${options.keep ? ` Folder: ${world.dir}` : ''}`,
    );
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
