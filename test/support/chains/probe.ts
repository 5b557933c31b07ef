import type { PreviousProbe, ProbeReading } from '../../../chains/interface/probe.ts';

/** What a probe remembers of the one before it. */
export const after = (reading: ProbeReading, agoMs = 5_000): PreviousProbe => ({
  memory: reading.memory,
  agoMs,
});

/** The result of `findSignature` if the vantage gives no usable response. */
export const unsearched = { signed: false, head: null, whole: false };
