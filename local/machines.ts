import type { Site } from '../core/config/site.ts';
import { account, region, stack } from './deployment.ts';

/**
 * The machines as SSM and EC2 reach them. The node sandbox implements it; tests bring their own.
 */

export interface ScriptResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface LocalMachine {
  /** The agent answers: powered on, not frozen, not cut off. */
  reachable(): boolean;
  /** Runs a script as the agent would, as root of the machine. */
  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult>;
  /** Cuts the power; resolves when nothing of it runs any more. */
  powerOff(): Promise<void>;
  /** `terminated`: it is gone for good. */
  state(): 'running' | 'stopped' | 'terminated';
}

/** What AWS has on record about a machine. */
export interface MachineRecord extends Site {
  /** Its tag `baton`. */
  readonly tag?: string | undefined;
  readonly role?: string | undefined;
}

export interface Machines {
  get(nodeId: string): LocalMachine | undefined;
  recordOf?(nodeId: string): MachineRecord | undefined;
}

/** Unless it is said otherwise, a machine stands at home and carries the stack's tag. */
export const recordOf = (machines: Machines, nodeId: string): MachineRecord =>
  machines.recordOf?.(nodeId) ?? { account, region, tag: stack };
