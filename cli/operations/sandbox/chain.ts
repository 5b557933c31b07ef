import type { ChainConfig } from '../../../core/config/config.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Signature, Witness } from '../../../local/fault-run.ts';
import type { NodeSandbox } from '../../../local/node/sandbox.ts';
import type { UnitSpec } from '../../../local/node/units.ts';

/**
 * The interface of a chain that a drill runs on: the validator's identity, how its nodes are set
 * up, and how to read from the chain who signed.
 */

export interface DrillNode {
  readonly validator: string;
  readonly name: string;
  readonly id: NodeId;
  readonly sandbox: NodeSandbox;
}

/** Who signed, according to the chain. It is never read from Baton. */
export interface Findings {
  /** How many blocks were checked. */
  readonly blocks: number;
  readonly doubleSigned: number;
  /** Signatures of the old holder after the first one of the new holder. */
  readonly late: number;
  readonly missed: number;
  readonly how: string;
}

/** A chain as observed from outside, wherever its nodes run. */
export interface ChainView {
  readonly config: ChainConfig;
  readonly vantages: readonly { name: string; url: string }[];
  /** The content of the key file for `baton seal`. */
  readonly keyFile: string;
  /** The name of the validator's unit on both nodes. */
  readonly unitName: string;
  start(): Promise<void>;
  head(): Promise<number>;
  /** The first signature above `height` and when it landed by this process's clock, or null. */
  firstSignedAbove(height: number): Promise<Signature | null>;
  /** Waits until the chain is far enough past `height` that a second signer would have shown up. */
  waitForEvidence(height: number): Promise<void>;
  findings(range: {
    from: number;
    switchedAt: number;
    oldNode: DrillNode['name'];
    newNode: DrillNode['name'] | null;
  }): Promise<Findings>;
  /** From now on the chain produces no block without this validator. @returns an explanation. */
  makeValidatorEssential(): Promise<string>;
  close(): Promise<void>;
}

type GuardChain = Record<string, unknown> & { readonly kind: string; readonly socket?: string };

export interface DrillChain extends ChainView {
  /** With `withKey`, the node signs on its own without a guard, for the negative control. */
  setUp(
    node: DrillNode,
    options: { withKey: boolean },
  ): Promise<{ unit: UnitSpec; guardChain: GuardChain; alwaysRuns: boolean }>;
  /** Kills a node's validator process, and keeps it from starting again. */
  breakProcess(node: DrillNode): Promise<void>;
  repair(node: DrillNode): void;
}

export const isSignedTwice = ({ doubleSigned, late }: Findings): boolean =>
  doubleSigned > 0 || late > 0;

/** The chain as the witness of a move from amber to birch. */
export const toWitness = (chain: ChainView): Required<Witness<Findings>> => ({
  head: () => chain.head(),
  settle: (height) => chain.waitForEvidence(height),
  count: ({ from, switchedAt, takeover }) =>
    chain.findings({ from, switchedAt, oldNode: 'amber', newNode: takeover && 'birch' }),
});
