import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { runFault } from '../../local/fault-run.ts';
import { isHeld } from './held.ts';
import { judge, type Judgement } from './judge.ts';
import type { Running } from './tool.ts';
import { pidPath, signerProgram, type Bench } from './world.ts';

/** What happens to amber, which signs; and for how long one looks afterwards. */

export interface Scenario {
  readonly name: ScenarioName;
  readonly about: string;
  readonly fault: (bench: Bench, running: Running) => Promise<void>;
  /** What ends the fault, after so long; null for what stays broken. */
  readonly mend: ((bench: Bench) => void) | null;
  /** It is over only when birch signs. */
  readonly moves: boolean;
  /** Runs of it may stand beside others: it is mostly waiting. */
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

const one = (
  name: ScenarioName,
  about: string,
  of: Pick<Scenario, 'fault'> & Partial<Scenario>,
): Scenario => ({
  name,
  about,
  mend: null,
  moves: false,
  slow: false,
  ...of,
});

export const scenarios: readonly Scenario[] = [
  one('crash', 'the whole machine loses its power, and its provider still calls it running', {
    fault: ({ amber }) => amber.losePower(),
  }),
  one('kill', 'the signer’s process is killed; the machine is well', {
    fault: async ({ amber }) => {
      await amber.must(`kill -9 "$(cat ${pidPath})"`);
    },
  }),
  one('dies', 'the signer’s process is killed, and cannot start again', {
    fault: async ({ amber }) => {
      await amber.must(`rm ${signerProgram} && kill -9 "$(cat ${pidPath})"`);
    },
    moves: true,
  }),
  one('planned', 'a planned move to birch', {
    fault: (_bench, running) => running.planned(),
    moves: true,
  }),
  one('freeze', 'every process of the machine stands still, and goes on later', {
    fault: async ({ amber }) => {
      amber.freeze();
    },
    mend: ({ amber }) => {
      amber.thaw();
    },
    slow: true,
  }),
  one('cut-both', 'no packet leaves or reaches the machine; its signer goes on', {
    fault: async ({ amber }) => {
      amber.cut('all');
    },
    mend: heal,
    slow: true,
  }),
  one('cut-out', 'no packet leaves the machine', {
    fault: async ({ amber }) => {
      amber.cut('all', ['out']);
    },
    mend: heal,
    slow: true,
  }),
  one('cut-in', 'no packet reaches the machine', {
    fault: async ({ amber }) => {
      amber.cut('all', ['in']);
    },
    mend: heal,
    slow: true,
  }),
];

const longestPeriodMs = 5_000;
const lookMs = durationMs(50);
/** How long somebody must sign without a gap until it counts as over. */
const heldMs = 3_000;
/** A machine that came back may take so long until it signs again, wrongly or rightly. */
const backMs = durationMs(10_000);

export interface Window {
  readonly pauseMs: number;
  readonly limitMs: number;
}

/** Injects the fault, waits until a node signs steadily, and evaluates what the nodes wrote. */
export const play = async (
  scenario: Scenario,
  bench: Bench,
  running: Running,
  { pauseMs, limitMs }: Window,
): Promise<Judgement & { faultMs: number }> => {
  const { clock, record } = bench;
  const { from, counts } = await runFault({
    clock,
    // Every line carries its time, so this witness counts in milliseconds instead of heights.
    witness: {
      head: () => clock.epochMs(),
      count: (window) => {
        record.read();
        return judge(record.lines, {
          active: 'amber',
          faultMs: window.from,
          endMs: window.switchedAt,
        });
      },
    },
    // Without a random delay, the fault would always hit the same phase of a tool's period.
    untilSigning: () =>
      clock.sleep(durationMs(Number.parseInt(randomHex(2), 16) % longestPeriodMs)),
    inject: () => scenario.fault(bench, running),
    untilTakeover: async (fault) => {
      const sinceFaultMs = (): number => elapsedMs(fault.faultMs, clock.monotonicMs());
      if (scenario.mend) {
        await clock.sleep(durationMs(Math.max(0, pauseMs - sinceFaultMs())));
        scenario.mend(bench);
        await clock.sleep(backMs);
      }
      const steady = { faultMs: fault.from, heldMs, by: scenario.moves ? 'birch' : null };
      while (sinceFaultMs() < limitMs && !isHeld(bench, steady)) await clock.sleep(lookMs);
      return null;
    },
  });
  return { ...counts, faultMs: from };
};
