import type { ValidatorConfig } from '../../core/config/config.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { holderWord, type HolderWord } from '../../core/watch/holder-word.ts';
import { judgeSample, verdict } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import { lookAgain, noLooks, type JudgedLook, type LastLook } from './look-again.ts';
import type { ProbeRound } from './probe-vantages.ts';

/**
 * At the first doubt the watch calls the guards, and looks at each new block. These looks count
 * only when the holder's guard is in distress or silent. So a validator that stalls for a few
 * blocks is judged at the usual pace.
 */

type CloseNeeds = Pick<Deps, 'clock' | 'randomHex' | 'records' | 'lease' | 'chains'>;

/** A later doubt begins anew. */
const longestMs = 30_000;
const looksInProbe = 10;
const shortestMs = 100;

/** The looks at the chain, which go on by themselves: a slow vantage delays no report. */
class CloseLooks {
  last: LastLook | null = null;

  async run(deps: CloseNeeds, config: ValidatorConfig, signal: AbortSignal): Promise<void> {
    const everyMs = durationMs(Math.max(shortestMs, config.timing.probeMs / looksInProbe));
    const most = config.policy.verdict.window;
    for (;;) {
      this.last = await lookAgain(deps, { config, before: this.last ?? noLooks, most }, signal);
      await deps.clock.sleep(everyMs, signal);
    }
  }
}

/**
 * A probe waits until a commit is final, which takes one more block. What the probe cannot judge,
 * such as a validator outside the set, lacks nothing.
 */
const lacksNewest = async (
  { chains }: CloseNeeds,
  config: ValidatorConfig,
  { head, sample }: ProbeRound,
  signal: AbortSignal,
): Promise<boolean> => {
  const shown = judgeSample(sample, config.policy.verdict);
  if (shown !== 'signing' || head === null) return shown === 'failing';
  return (await chains.hasSignedAbove(config, head - 1, signal)) === false;
};

const sayWord = (word: HolderWord, { distress }: NodeReport): string =>
  word === 'silent'
    ? "The holder's guard does not answer."
    : `The holder's guard reports: ${distress ?? 'it does not sign.'}`;

/** A failing verdict. Null when the holder is well, and when the chain shows no failure in time. */
export const lookCloser = async (
  deps: CloseNeeds,
  { validator, vantage }: { readonly validator: ValidatorId; readonly vantage: string },
  signal: AbortSignal,
): Promise<JudgedLook | null> => {
  const { clock, records } = deps;
  const [found, lease] = await Promise.all([
    records.readConfig(validator, signal),
    deps.lease.read(validator, signal),
  ]);
  if (!found || lease?.phase !== 'HELD') return null;
  const { config } = found;
  // Read first, then call: a higher sequence then shows a live guard.
  const before = await records.readReport(config.id, lease.holder, signal);
  if (!before || !(await deps.lease.call(config.id, deps.randomHex(8), signal))) return null;
  const calledMs = clock.steadyMs();
  const enough = new AbortController();
  const looks = new CloseLooks();
  looks.run(deps, config, AbortSignal.any([signal, enough.signal])).catch(() => undefined);
  let isNoted = false;
  let asked: CloseLooks['last'] = null;
  try {
    for (;;) {
      await clock.sleep(durationMs(shortestMs), signal);
      const sinceCallMs = elapsedMs(calledMs, clock.steadyMs());
      const now = await records.readReport(config.id, lease.holder, signal);
      if (!now || sinceCallMs > longestMs || now.floor > lease.term) return null;
      const word = holderWord({ before, now, sinceCallMs }, config.timing);
      if (word === 'well') return null;
      if (word === 'silent' && !isNoted) {
        await records.journal.noteSilence(now, vantage, signal);
        isNoted = true;
      }
      if (word === 'unknown' || looks.last === null) continue;
      const { last } = looks;
      const { state, sentence } = verdict(last.samples, config.policy.verdict, 'suspect');
      const says = sayWord(word, now);
      const judged = { ...last, uncounted: [] };
      if (state === 'failing') {
        return { ...judged, verdict: { state, sentence: `${sentence} ${says}` } };
      }
      if (word === 'dead' && last !== asked) {
        asked = last;
        if (await lacksNewest(deps, config, last.seen, signal)) {
          const early = `Failing: the newest block lacks its signature. ${says}`;
          return { ...judged, samples: [], verdict: { state: 'failing', sentence: early } };
        }
      }
    }
  } finally {
    enough.abort();
  }
};
