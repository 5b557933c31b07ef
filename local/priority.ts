import { existsSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

/** @param pid a process with a session of its own, because Linux may share the CPU by session first. */
export const lowerPriority = (pid: number, nice: number): void => {
  try {
    setPriority(pid, nice);
    const session = `/proc/${pid}/autogroup`;
    if (existsSync(session)) writeFileSync(session, String(nice));
  } catch {
    // The process has exited, or the kernel limits such changes. It then keeps its priority.
  }
};
