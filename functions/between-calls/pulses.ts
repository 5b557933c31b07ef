import { Pulse } from './pulse.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { uncalledMs } from '../../readers/reports.ts';

/** The watch takes a round each five seconds or less. */
export const watchMs = 8_000;

/** What is remembered of who lives: nothing at first, so that the first page takes some seconds. */
export class Pulses {
  readonly guards = new Pulse<NodeReport>(uncalledMs);
  readonly watch = new Pulse<{ readonly sequence: number }>(watchMs);
}
