import { SimDisk } from '../node/disk.ts';
import type { Member } from './member.ts';
import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';
import { connected } from '../cloud/network.ts';

/** Faults of a member's process, network, disk and membership, and their repair. */

export const hostKinds = [
  'crash',
  'kill',
  'pause',
  'cut',
  'cutOut',
  'cutBack',
  'full',
  'tear',
  'restore',
  'copy',
  'leave',
] as const;
export type HostKind = (typeof hostKinds)[number];

/** Runs the action when the fault is over. */
export type After = (action: () => void) => void;

export interface FaultContext {
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly log: (message: string) => void;
  /** Runs a clone of the machine until the fault is over. */
  readonly clone: (member: Member, after: After) => void;
}

/** The machine restarts from a disk snapshot that is a few seconds old. */
const restore = (member: Member, after: After, random: Prng): void => {
  const snapshot = new SimDisk({ random, onTear: () => undefined, onDurable: () => undefined });
  snapshot.copyFrom(member.disk);
  after(() => {
    member.crash();
    member.disk.copyFrom(snapshot);
    member.boot();
  });
};

export const injectMemberFault = (
  member: Member,
  kind: HostKind,
  { scheduler, random, log, clone }: FaultContext,
): void => {
  const lengthMs = random.between(300, 15_000);
  const { name } = member.options;
  const after: After = (action) => {
    scheduler.after(lengthMs, `${name} heals`, action);
  };
  const cut = (out: boolean, back: boolean): void => {
    Object.assign(member.line, { out: !out, back: !back });
    after(() => {
      Object.assign(member.line, connected);
    });
  };
  const down = (action: () => void): void => {
    action();
    after(() => {
      member.boot();
    });
  };
  const injectors: Readonly<Record<HostKind, () => void>> = {
    crash: () => down(() => member.crash()),
    kill: () => down(() => member.kill()),
    tear: () =>
      down(() => void (member.disk.tearAfter = 1 + random.int(member.disk.full ? 14 : 9))),
    pause: () => member.pause(lengthMs),
    cut: () => cut(true, true),
    cutOut: () => cut(true, false),
    cutBack: () => cut(false, true),
    restore: () => restore(member, after, random),
    copy: () => clone(member, after),
    full: () => {
      member.disk.fillUp();
      after(() => void (member.disk.full = false));
    },
    leave: () => {
      member.isMember = false;
      after(() => void (member.isMember = true));
    },
  };
  log(`${name}: ${kind} for ${Math.round(lengthMs)} ms.`);
  injectors[kind]();
};
