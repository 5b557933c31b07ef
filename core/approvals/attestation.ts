import type { NodeId, Term, ValidatorId } from '../safety/ids.ts';

/**
 * An attestation states one of two facts about a node: its machine is off, or the fence command
 * succeeded on it. Nothing less takes the key from its guard.
 */

export const attestedFacts = ['off', 'fenced'] as const;
export type AttestedFact = (typeof attestedFacts)[number];

/** The statement that is stored for a fact. */
export const formatFact = (fact: AttestedFact, nodeName: string): string =>
  fact === 'off'
    ? `The machine of ${nodeName} is off.`
    : `The fence command succeeded on ${nodeName}.`;

/** guard/install.sh installs infra/scripts/fence-by-hand.sh under this path. */
export const formatFenceCommand = (target: {
  readonly validator: ValidatorId;
  readonly node: NodeId;
  readonly term: Term;
}): string =>
  `sudo /opt/baton/fence.sh --validator ${target.validator} --node ${target.node} --term ${target.term}`;

/** Completes "attest that". */
export const describeFacts = (nodeName: string): string =>
  `${nodeName} is off, or that the fence command succeeded on it`;

export const stoppedClientWarning =
  'Stopping the client is not enough: its guard may still have the key.';

/** Guards before 0.5.0 were installed without the command. */
export const failedFenceAdvice = 'If the command fails or is missing, power the machine off.';
