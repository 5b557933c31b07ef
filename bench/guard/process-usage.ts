import { readFileSync } from 'node:fs';
import { listChildPids } from '../../test/system/rig/nspawn.ts';

/** Sums a figure from /proc over a signer and its children, of which one may just have ended. */
const sumFigure = (pid: number, file: string, parse: (text: string) => number): number =>
  [pid, ...listChildPids(pid)].reduce((sum, id) => {
    try {
      return sum + parse(readFileSync(`/proc/${id}/${file}`, 'utf8'));
    } catch {
      return sum;
    }
  }, 0);

const msPerTick = 10;

/** Includes the programs that it has run. */
export const readCpuMs = (pid: number): number =>
  sumFigure(pid, 'stat', (text) => {
    const fields = text.split(') ').at(-1)?.split(' ') ?? [];
    return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) * msPerTick, 0);
  });

export const readResidentMb = (pid: number): number =>
  sumFigure(pid, 'status', (text) => (Number(/VmRSS:\s+(\d+)/.exec(text)?.[1] ?? 0) * 1_024) / 1e6);
