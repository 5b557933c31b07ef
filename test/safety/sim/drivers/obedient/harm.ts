import { advance } from '../../unattended.ts';
import type { Deployment } from '../deployment.ts';
import { withDeployment, type Finding } from '../simulate.ts';
import { ObedientOperator, type Act } from './operator.ts';
import type { ObedientPlan } from './plan.ts';

/**
 * Finds advice that has stopped a validator which would have gone on signing. If duties are missed
 * soon after an act, the run is repeated twice up to that act, once with it and once without. From
 * there on the operator does nothing, and no further fault begins. A brownout becomes a full outage,
 * because any request of the act would change which of the later ones fail.
 */

const sampleMs = 1_000;
/** The time in which the effect of an act shows. It covers a move's approval. */
const effectMs = 120_000;
/** A stop that the message has announced, and a move, must be over by then. */
const announcedMs = 25 * 60_000;
const maxSuspects = 3;

const announcesStop =
  /\b(interrupts?|stops?) (signing|the validator)|\bmiss(es)? (about|some)|will be stopped|would stop/i;
/** An operator knows that a new term interrupts signing, and its request says so. The last two let one begin. */
const beginsTerm =
  /^baton (apply|approve|drain|failover|switchover|lower-floor|resume|breaker --clear)\b/;

/** A signer that reconnects misses this much. */
const getToleranceMs = ({ model }: ObedientPlan): number => Math.max(10_000, 2 * model.dutyMs);

/** The missed time of a run, at each second. */
export class SigningLog {
  readonly #samples: { missedMs: number; term: number | undefined }[] = [];

  constructor(deployment: Deployment) {
    const { world } = deployment;
    const sample = (): void => {
      const term = deployment.hasLease ? world.lease().term : undefined;
      this.#samples.push({ missedMs: deployment.missedMs, term });
      world.scheduler.after(sampleMs, 'sample', sample);
    };
    sample();
  }

  #at(atMs: number): { missedMs: number; term: number | undefined } | undefined {
    return this.#samples[Math.max(0, Math.floor(atMs / sampleMs))] ?? this.#samples.at(-1);
  }

  countMissedMs(fromMs: number, untilMs: number): number {
    return (this.#at(untilMs)?.missedMs ?? 0) - (this.#at(fromMs)?.missedMs ?? 0);
  }

  /** No message can allow for a failure or a move that comes between its sending and its reading. */
  wasSteady({ advisedMs, atMs }: Act, dutyMs: number): boolean {
    const fromMs = advisedMs - 2 * dutyMs;
    return (
      this.countMissedMs(fromMs, atMs) === 0 && this.#at(fromMs)?.term === this.#at(atMs)?.term
    );
  }
}

type Obey = (operator: ObedientOperator, plan: ObedientPlan) => Promise<void>;

class RunEnded extends Error {}

interface Control {
  readonly index: number;
  readonly takesAct: boolean;
  /** Duties count from this long after the act. */
  readonly afterMs: number;
}

/** @returns the time that the validator misses in `effectMs`. */
const runControl = (plan: ObedientPlan, obey: Obey, control: Control): Promise<number> =>
  withDeployment(plan, async (deployment) => {
    const { world } = deployment;
    const operator = new ObedientOperator(deployment);
    const signing = new SigningLog(deployment);
    let missedMs: number | undefined;
    const measure = async ({ atMs }: Act): Promise<never> => {
      const fromMs = atMs + control.afterMs;
      await advance(world, Math.max(0, fromMs + effectMs - deployment.nowMs));
      missedMs ??= signing.countMissedMs(fromMs, fromMs + effectMs);
      throw new RunEnded();
    };
    operator.observer = {
      beforeAct: async (act) => {
        if (operator.acts.length < control.index) return;
        operator.isSpared = true;
        world.wire.outages.completeBrownouts();
        if (!control.takesAct || missedMs !== undefined) await measure(act);
      },
      afterAct: async (act) => {
        if (operator.acts.length > control.index) await measure(act);
      },
    };
    await obey(operator, plan).catch((error: unknown) => {
      if (missedMs === undefined) throw error;
    });
    if (missedMs === undefined) throw new TypeError('the control has not reached its act');
    return missedMs;
  });

export const findHarmfulAct = async (
  plan: ObedientPlan,
  { acts, signing, obey }: { acts: readonly Act[]; signing: SigningLog; obey: Obey },
): Promise<Finding | null> => {
  const toleranceMs = getToleranceMs(plan);
  const suspects = acts.flatMap((act, index) => {
    if (act.isPlannedStop || !signing.wasSteady(act, plan.model.dutyMs)) return [];
    const isAnnounced =
      act.isMovePlanned || beginsTerm.test(act.what) || announcesStop.test(act.text);
    const afterMs = isAnnounced ? announcedMs : 0;
    const hasMissed = (fromMs: number): boolean =>
      signing.countMissedMs(fromMs, fromMs + effectMs) > toleranceMs;
    return hasMissed(act.atMs) && hasMissed(act.atMs + afterMs) ? [{ act, index, afterMs }] : [];
  });
  for (const { act, ...control } of suspects.slice(0, maxSuspects)) {
    const withMs = await runControl(plan, obey, { ...control, takesAct: true });
    if (withMs <= toleranceMs) continue;
    const withoutMs = await runControl(plan, obey, { ...control, takesAct: false });
    if (withoutMs > toleranceMs || withMs - withoutMs <= toleranceMs) continue;
    const [missed, spared] = [withMs, withoutMs].map((lengthMs) => Math.round(lengthMs / 1_000));
    const detail = `act ${control.index + 1}, ${act.what}: ${missed} s missed, against ${spared} s without it`;
    return { code: 'StoppedByAdvice', detail };
  }
  return null;
};
