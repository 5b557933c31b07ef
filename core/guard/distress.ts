import type { DownKind, NodeReport } from '../safety/report.ts';

/** A problem on a node that its guard reports. */
export interface Distress {
  /** Stable, such as `ValidatorDown`. Null when the message is that of an unclassified error. */
  readonly code: string | null;
  readonly message: string;
  /** Only for `ValidatorDown`, where the default is `other`. */
  readonly kind?: DownKind;
}

/** The codes on which decisions depend. */
export type DistressCode =
  /** The client does not run or does not respond. */
  | 'ValidatorDown'
  /** The client is on its way up. */
  | 'Starting'
  /** Solana: the holder waits until the chain has passed every vote that it may lack. */
  | 'TowerMissing'
  /** The holder's client is in a restart that an operator has planned. */
  | 'PlannedRestart'
  /** The guard has relinquished the term that the lease gives it, and needs a new one. */
  | 'RecordLost'
  /** A full disk or an outage of AWS keeps the guard from opening its gate. */
  | 'OpenInterrupted'
  /** The guard could not open its term, or its file contradicts that term. */
  | 'OpenFailed'
  | 'GuardRefused'
  | 'KeyInvalid'
  /** The validator can sign without its guard. */
  | 'OwnKey'
  /** The guard only reports, because it cannot tell whether the validator has its own key. */
  | 'KeyUnknown'
  /** The guard only reports: the validator has no key of its own, but is not bound to it yet. */
  | 'NotHandedOver'
  /** The client has confirmed that its keys are deleted, and restarts to prove it. */
  | 'VerifyingStop'
  /** The guard failed to sign with a throwaway key when it started. */
  | 'CannotSign'
  /** CometBFT: the node responds, but is not connected to its guard. */
  | 'SignerNotDialled'
  /** The guard could not check its node. */
  | 'HealthUnknown'
  /** The chain waits for a duty at or below the watermark, which no holder may sign. */
  | 'FloorHolds'
  /** The gate is open, but the guard has refused every duty for longer than a move explains. */
  | 'DutiesRefused'
  /** The node has stored a block that it cannot apply, as an old binary does at an upgrade. */
  | 'BlockNotApplied'
  /** The node asked for a signature that no guard can give. It still votes. */
  | 'RequestUnsupported'
  /** The client signs with its earlier list of keys, because a restart might stop it. */
  | 'RestartPending'
  /** Distinct keys: the chain has made this standby the signer. */
  | 'KeysActive'
  /** Distinct keys: the stash has registered this node's keys, which are not active yet. */
  | 'KeysPending'
  /** Distinct keys: the holder lacks the active keys, or a node has only part of a set. */
  | 'SessionKeysMissing'
  /** Distinct keys: the node has the active keys, and stays stopped until it is activated. */
  | 'StoppedWithKeys'
  /** Active-active: the node's membership is void, because the table was restored or replaced. */
  | 'TableReplaced';

/**
 * An error that a guard reports as distress. Its message begins with the code, because logs and the
 * errors that quote it show only the message.
 */
export class DistressError extends Error {
  readonly code: Distress['code'];
  /** The message without the code. */
  readonly detail: string;

  constructor(code: Distress['code'], detail: string) {
    super(code === null ? detail : `${code}: ${detail}`);
    this.code = code;
    this.detail = detail;
  }
}

/**
 * An activation must wait, and has given the client no key. So it needs no demotion, and says
 * nothing against the node as a standby.
 */
export class NotReadyError extends DistressError {}

export const toDistress = (error: unknown): Distress =>
  error instanceof DistressError
    ? { code: error.code, message: error.detail }
    : { code: null, message: (error as Error).message };

/** An endpoint as messages name it: without the credentials that its URL may hold. */
export const formatAddress = (url: string): string =>
  URL.canParse(url) ? new URL(url).origin : 'an invalid URL';

/** The node did not respond to the guard. */
export const validatorDown = (rpc: string, error: unknown): Distress => ({
  code: 'ValidatorDown',
  message: `the request to ${formatAddress(rpc)} (chain.rpc) failed: ${(error as Error).message.slice(0, 200)}`,
});

export const starting = (unit: string, detail: string): Distress => ({
  code: 'Starting',
  message: `${unit} is starting: ${detail}`,
});

export const verifyingStop: Distress = {
  code: 'VerifyingStop',
  message: 'the guard is restarting the client, to verify that its keys are deleted.',
};

export const ownKey: Distress = {
  code: 'OwnKey',
  message: 'the validator on this node has its own key, and is not handed over to its guard.',
};

export const notHandedOver: Distress = {
  code: 'NotHandedOver',
  message: 'the validator on this node has no key, but is not handed over to its guard.',
};

export const signerStopped: Distress = {
  code: 'SignerStopped',
  message: 'the watermark could not be written, so nothing more is signed.',
};

export const dutiesRefused = (reason: string): Distress => ({
  code: 'DutiesRefused' satisfies DistressCode,
  message: `the guard refuses every duty: ${reason}. See docs/runbooks/NeedsPerson.md.`,
});

export const healthUnknown: Distress = {
  code: 'HealthUnknown',
  message: 'the health check did not finish.',
};

export const maxDistressLength = 500;

/**
 * The `distress` attribute of a report. Code and message share it, because the nodes' IAM policy
 * and the first release both reject a report with another attribute.
 */
export function formatDistress(distress: Distress): string;
export function formatDistress(distress: Distress | null): string | null;
export function formatDistress(distress: Distress | null): string | null {
  if (distress === null) return null;
  const { code, message } = distress;
  return (code === null ? message : `${code}: ${message}`).slice(0, maxDistressLength);
}

export const toDistressFields = (
  distress: Distress | null,
): Pick<NodeReport, 'distress' | 'downKind'> => ({
  distress: formatDistress(distress),
  ...(distress?.code === 'ValidatorDown' && { downKind: distress.kind ?? 'other' }),
});
