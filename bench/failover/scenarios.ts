import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { runFault } from '../../local/fault-run.ts';
import { isSigningSteadily } from './steady.ts';
import { evaluateLines, type Evaluation } from './evaluate.ts';
import type { Running } from './tool.ts';
import { pidPath, signerProgram, type Bench } from './world.ts';

/**
 * The faults injected into amber, the signing node, and how long each run is observed afterwards.
 */

export interface Scenario {
  readonly name: ScenarioName;
  readonly about: string;
  readonly fault: (bench: Bench, running: Running) => Promise<void>;
  /** Ends the fault after the pause. Null for a permanent fault. */
  readonly mend: ((bench: Bench) => void) | null;
  /** The run ends only when birch signs. */
  readonly moves: boolean;
  /** Its runs mostly wait, so they may run in parallel. */
  readonly slow: boolean;
}

export const scenarioNames = [
  'crash',
  'kill',
  'dies',
  'planned',
  'freeze',
  'cut-both',
  'cut-out',
  'cut-in',
] as const;
export type ScenarioName = (typeof scenarioNames)[number];

const heal = ({ amber }: Bench): void => {
  amber.heal();
};

const defineScenario = (
  name: ScenarioName,
  about: string,
  fields: Pick<Scenario, 'fault'> & Partial<Scenario>,
): Scenario => ({
  name,
  about,
  mend: null,
  moves: false,
  slow: false,
  ...fields,
});

export const scenarios: readonly Scenario[] = [
  defineScenario(
    'crash',
    'the whole machine loses its power, and its provider still calls it running',
    {
      fault: ({ amber }) => amber.losePower(),
    },
  ),
  defineScenario('kill', 'the signer’s process is killed; the machine is well', {
    fault: async ({ amber }) => {
      await amber.must(`kill -9 "$(cat ${pidPath})"`);
    },
  }),
  defineScenario('dies', 'the signer’s process is killed, and cannot start again', {
    fault: async ({ amber }) => {
      await amber.must(`rm ${signerProgram} && kill -9 "$(cat ${pidPath})"`);
    },
    moves: true,
  }),
  defineScenario('planned', 'a planned move to birch', {
    fault: (_bench, running) => running.planned(),
    moves: true,
  }),
  defineScenario('freeze', 'every process of the machine stands still, and goes on later', {
    fault: async ({ amber }) => {
      amber.freeze();
    },
    mend: ({ amber }) => {
      amber.thaw();
    },
    slow: true,
  }),
  defineScenario('cut-both', 'no packet leaves or reaches the machine; its signer goes on', {
    fault: async ({ amber }) => {
      amber.cut('all');
    },
    mend: heal,
    slow: true,
  }),
  defineScenario('cut-out', 'no packet leaves the machine', {
    fault: async ({ amber }) => {
      amber.cut('all', ['out']);
    },
    mend: heal,
    slow: true,
  }),
  defineScenario('cut-in', 'no packet reaches the machine', {
    fault: async ({ amber }) => {
      amber.cut('all', ['in']);
    },
    mend: heal,
    slow: true,
  }),
];

const maxPeriodMs = 5_000;
const pollMs = durationMs(50);
/** How long a node must sign without a gap before the run ends. */
const heldMs = 3_000;
/** How long a machine that came back may take to sign again, rightly or wrongly. */
const recoveryMs = durationMs(10_000);

export interface Window {
  readonly pauseMs: number;
  readonly limitMs: number;
}

/** Injects the fault, waits until a node signs steadily, and evaluates what the nodes wrote. */
export const runScenario = async (
  scenario: Scenario,
  bench: Bench,
  running: Running,
  { pauseMs, limitMs }: Window,
): Promise<Evaluation & { faultMs: number }> => {
  const { clock, record } = bench;
  const { from, counts } = await runFault({
    clock,
    // Every line carries its time, so this witness counts in milliseconds instead of heights.
    witness: {
      head: () => clock.epochMs(),
      count: (window) => {
        record.read();
        return evaluateLines(record.lines, {
          active: 'amber',
          faultMs: window.from,
          endMs: window.switchedAt,
        });
      },
    },
    // Without a random delay, the fault would always hit the same phase of a tool's period.
    untilSigning: () => clock.sleep(durationMs(Number.parseInt(randomHex(2), 16) % maxPeriodMs)),
    inject: () => scenario.fault(bench, running),
    untilTakeover: async (fault) => {
      const sinceFaultMs = (): number => elapsedMs(fault.faultMs, clock.monotonicMs());
      if (scenario.mend) {
        await clock.sleep(durationMs(Math.max(0, pauseMs - sinceFaultMs())));
        scenario.mend(bench);
        await clock.sleep(recoveryMs);
      }
      const steady = { faultMs: fault.from, heldMs, by: scenario.moves ? 'birch' : null };
      while (sinceFaultMs() < limitMs && !isSigningSteadily(bench, steady))
        await clock.sleep(pollMs);
      return null;
    },
  });
  return { ...counts, faultMs: from };
};
