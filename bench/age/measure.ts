import { systemClock } from '../../adapters/os/clock.ts';
import { amber } from '../../test/support/core.ts';
import type { Client } from '../guard/clients.ts';
import { GuardProcess } from '../guard/guard-process.ts';
import { startStack, waitFor } from '../guard/stack.ts';

/** One guard's first day and its year. bench/README.md describes how the year is shortened. */

export interface Sample {
  readonly diskBytes: number;
  readonly files: number;
  readonly residentBytes: number;
  readonly heapBytes: number;
  /** From a kill to the next guard's first signature. */
  readonly startMs: number;
  readonly startCpuMs: number;
}

export interface Ageing {
  readonly day: Sample;
  readonly year: Sample;
  /** How many duties the guard had signed by then, and how many a main network has in a year. */
  readonly duties: { readonly day: number; readonly year: number; readonly real: number };
}

export interface AgeOptions {
  readonly program: string;
  readonly folder: string;
  /** Even, so that the key ends where it began. */
  readonly moves: number;
  /** The last term's duties, as a multiple of the first day's. */
  readonly lastTerm: number;
}

const daysPerYear = 365;
const minDutiesOnFirstDay = 2_000;
const dutiesPerTerm = 10;

export const measureAgeing = async (client: Client, options: AgeOptions): Promise<Ageing> => {
  const { moves, lastTerm } = options;
  const stack = await startStack(client);
  const guard = new GuardProcess({ ...options, client, stack });
  let signed = 0;
  const sign = async (duties: number): Promise<void> => {
    for (let duty = 0; duty < duties; duty += 1) await waitFor('a signature', () => client.sign());
    signed += duties;
  };
  const takeSample = async (): Promise<Sample> => {
    // At once, because the guard compacts its store in a pause.
    const disk = guard.readDisk();
    const { residentBytes, heapBytes } = await guard.readUsage();
    const killedMs = systemClock.monotonicMs();
    await guard.restart();
    await sign(1);
    const startMs = systemClock.monotonicMs() - killedMs;
    const { cpuMs: startCpuMs } = await guard.readUsage();
    return { ...disk, residentBytes, heapBytes, startMs, startCpuMs };
  };

  // Both samples are taken one duty before a compaction, when the store is largest.
  const firstDay = Math.ceil(minDutiesOnFirstDay / client.compactsAfter) * client.compactsAfter;
  let lease = await stack.enrol(client.skip(1));
  await sign(firstDay - 1);
  const day = await takeSample();
  for (let move = 0; move < moves; move += 1) {
    if (lease.holder === amber) await sign(dutiesPerTerm);
    lease = await stack.move(lease, client.skip(daysPerYear / moves));
  }
  // A new term compacts the store too, so only a long one shows whether duties pile up.
  await sign(lastTerm * firstDay - 1);
  const year = await takeSample();
  await guard.kill();
  const duties = { day: firstDay, year: signed, real: daysPerYear * client.dutiesPerDay };
  return { day, year, duties };
};
