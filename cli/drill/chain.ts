import type { ChainConfig } from '../../core/config/config.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Signature, Witness } from '../../local/fault-run.ts';
import type { NodeSandbox, UnitSpec } from '../../local/node/sandbox.ts';

/**
 * A chain that a drill runs on: what the validator is there, how its nodes are set up, and how the
 * chain itself is asked who signed.
 */

export interface DrillNode {
  readonly validator: string;
  readonly name: string;
  readonly id: NodeId;
  readonly sandbox: NodeSandbox;
}

/** What the chain says about who signed. Read from the chain, never from Baton. */
export interface Findings {
  readonly doubleSigned: number;
  /** Signatures of the old holder after the first one of the new holder. */
  readonly late: number;
  readonly missed: number;
  readonly how: string;
}

/** A chain as it is looked at from outside, wherever its nodes run. */
export interface ChainView {
  readonly config: ChainConfig;
  readonly vantages: readonly { name: string; url: string }[];
  /** Content of the key file that `baton seal` takes. */
  readonly keyFile: string;
  /** The name of the validator's unit on both nodes. */
  readonly unitName: string;
  start(): Promise<void>;
  head(): Promise<number>;
  /** When the first signature above `height` landed, by this process's clock, or null. */
  firstSignedAbove(height: number): Promise<Signature | null>;
  /**
   * Waits until enough of the chain has passed since `height` that a second signer would have
   * shown.
   */
  waitUntilTold(height: number): Promise<void>;
  findings(of: {
    from: number;
    switchedAt: number;
    oldNode: DrillNode['name'];
    newNode: DrillNode['name'] | null;
  }): Promise<Findings>;
  /** From here on it makes no block without the validator. @returns why, in words. */
  needValidator(): Promise<string>;
  close(): Promise<void>;
}

export interface DrillChain extends ChainView {
  /** Sets a node up. With `withKey` it signs by itself, with no guard: the negative control. */
  setUp(
    node: DrillNode,
    options: { withKey: boolean },
  ): Promise<{ unit: UnitSpec; guardChain: Record<string, unknown>; alwaysRuns: boolean }>;
  /** Makes the validator process of a node unable to run, and kills it. */
  breakProcess(node: DrillNode): Promise<void>;
  mend(node: DrillNode): void;
}

export const isSignedTwice = ({ doubleSigned, late }: Findings): boolean =>
  doubleSigned > 0 || late > 0;

/** The chain as the witness of a move from amber to birch. */
export const toWitness = (chain: ChainView): Required<Witness<Findings>> => ({
  head: () => chain.head(),
  settle: (height) => chain.waitUntilTold(height),
  count: ({ from, switchedAt, takeover }) =>
    chain.findings({ from, switchedAt, oldNode: 'amber', newNode: takeover && 'birch' }),
});
