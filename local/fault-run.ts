import { elapsedMs, type Clock, type MonotonicMs } from '../core/safety/time.ts';
import { until } from './until.ts';

/**
 * Breaks a validator and counts its signatures. The drill, the rig, the chain and client tests and
 * the benchmarks all run through here; each supplies its own fault and its own witness.
 */

export interface Signature {
  readonly height: number;
  /** When the witness showed it. */
  readonly atMs: MonotonicMs;
}

export interface FaultWindow {
  /** The head just before the fault. */
  readonly from: number;
  /** The height of the takeover or, without one, the head when the wait for it ended. */
  readonly switchedAt: number;
  readonly takeover: Signature | null;
}

/** An independent record of who signed, usually the chain. It never queries Baton. */
export interface Witness<Counts> {
  head(): Promise<number> | number;
  /** Waits until a second signer at this height would have shown. */
  settle?(height: number): Promise<unknown>;
  count(window: FaultWindow): Promise<Counts> | Counts;
}

export interface FaultRun<Counts> {
  readonly clock: Clock;
  readonly witness: Witness<Counts>;
  /** Omitted if the validator is already signing. */
  untilSigning?(): Promise<unknown>;
  inject(): Promise<unknown>;
  /** Follows the recovery to its end. Returns the first new signature, or null if it has none. */
  untilTakeover?(fault: { from: number; faultMs: MonotonicMs }): Promise<Signature | null>;
  /** A control has no safety mechanism, so it counts again until it sees two signers or times out. */
  readonly control?: { readonly timeoutMs: number; fired(counts: Counts): boolean } | undefined;
}

export interface FaultResult<Counts> extends FaultWindow {
  readonly faultMs: MonotonicMs;
  /** From the fault to the takeover. */
  readonly gapMs: number | null;
  readonly counts: Counts;
}

const countSignatures = async <Counts>(
  { clock, witness, control }: FaultRun<Counts>,
  window: FaultWindow,
): Promise<Counts> => {
  const count = async (): Promise<Counts> => witness.count(window);
  if (!control) return count();
  // A timeout is a result: the caller reports that the control did not fire.
  return until(clock, control.timeoutMs, 'the detection of two signers', async () => {
    const counts = await count();
    return control.fired(counts) ? counts : null;
  }).catch(count);
};

export const runFault = async <Counts>(run: FaultRun<Counts>): Promise<FaultResult<Counts>> => {
  const { clock, witness } = run;
  await run.untilSigning?.();
  const from = await witness.head();
  const faultMs = clock.monotonicMs();
  await run.inject();
  const takeover = (await run.untilTakeover?.({ from, faultMs })) ?? null;
  const window = { from, switchedAt: takeover?.height ?? (await witness.head()), takeover };
  await witness.settle?.(window.switchedAt);
  return {
    ...window,
    faultMs,
    gapMs: takeover && elapsedMs(faultMs, takeover.atMs),
    counts: await countSignatures(run, window),
  };
};

/** Counts the duties for which two different messages were signed. */
export const countConflicts = (
  signed: readonly { readonly duty: string | number; readonly content: string }[],
): number =>
  [...Map.groupBy(signed, ({ duty }) => duty).values()].filter(
    (messages) => new Set(messages.map(({ content }) => content)).size > 1,
  ).length;
