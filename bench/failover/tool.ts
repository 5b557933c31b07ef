import type { Bench } from './world.ts';

/** A failover tool: one way to keep a signer running on one of two machines. */

export interface Running {
  /** Moves the signer from amber to birch, as the tool's documentation describes. */
  planned(): Promise<void>;
  /** The tool's own record of its steps, in epoch milliseconds. */
  steps?(): Promise<readonly Step[]>;
  /** The tool's log, for debugging a run. */
  readonly story?: () => Promise<string>;
}

export interface Step {
  readonly name: string;
  readonly atMs: number;
}

export interface Tool {
  readonly name: string;
  readonly label: string;
  /** Printed together with the versions. */
  readonly settings: string;
  /** True to run every scenario, false to run only `crash` and `cut-both`. */
  readonly all: boolean;
  /** The duration of its power switch, overriding `--fence`. */
  readonly fenceMs?: number;
  /** Why it cannot run here, or null. @param built the folder of installed tools. */
  missing?(built: string): string | null;
  /** Its protection against double signing is removed, which the evaluation must detect. */
  readonly control?: true;
  /** Boots the machines and starts the tool. Resolves when amber signs and birch is on standby. */
  start(bench: Bench): Promise<Running>;
}
