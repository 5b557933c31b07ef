import type { Site } from '../core/config/site.ts';
import { account, region, stack } from './deployment.ts';

/**
 * The machines, as SSM and EC2 see them. The node sandbox implements this, and tests have their own
 * fakes.
 */

export interface ScriptResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The agent could not write the script to the disk. */
  readonly neverStarted?: true;
}

export interface LocalMachine {
  /** True if the agent responds: the machine is powered on, not frozen, and not cut off. */
  reachable(): boolean;
  /** Runs a script as the agent would, as root of the machine. */
  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult>;
  /** Cuts the power. Resolves when nothing on the machine is running. */
  powerOff(): Promise<void>;
  /** Powers it on, and starts its enabled units. Absent if a test never starts it. */
  boot?(): Promise<void>;
  /** `terminated` is permanent. */
  state(): 'running' | 'stopped' | 'terminated';
}

/** What AWS has on record about a machine. */
export interface MachineRecord extends Site {
  /** Its tag `baton`. */
  readonly tag?: string | undefined;
  readonly role?: string | undefined;
  /**
   * When its SSM agent first registers, on the cloud's monotonic clock. An agent that started
   * without a role sleeps until then, unless it is restarted.
   */
  readonly agentWakesMs?: number | undefined;
}

export interface Machines {
  get(nodeId: string): LocalMachine | undefined;
  getRecord?(nodeId: string): MachineRecord | undefined;
}

/** By default, a machine is in the home site and has the stack's tag. */
export const getMachineRecord = (machines: Machines, nodeId: string): MachineRecord =>
  machines.getRecord?.(nodeId) ?? { account, region, tag: stack };
