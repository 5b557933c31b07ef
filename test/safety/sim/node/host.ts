import type { Launched } from '../../../../local/aws/ec2.ts';
import type { Machine } from './machine.ts';
import { connected } from '../cloud/network.ts';
import type { Proc } from './proc.ts';

/** `hibernated` means off, with its memory on disk. */
export type Power = 'running' | 'stopping' | 'stopped' | 'hibernated' | 'pending';

/**
 * What the nodes of several validators share when they are on one machine: one power switch, one
 * network and one operating system. Each has its own guard, validator process and folder.
 */
export class Host {
  readonly nodes: Machine[] = [];
  /** The operating system runs. */
  up = false;
  frozen = false;
  line = connected;
  boots = 0;
  launched: Pick<Launched, 'type' | 'address'> = {};
  /** An instance with local disks keeps it there. Without it no node syncs. */
  hasChainData = true;
  readonly powerHistory: { atMs: number; state: Power }[] = [{ atMs: -Infinity, state: 'stopped' }];
  readonly agents = new Set<Proc>();
}
