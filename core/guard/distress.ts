import type { DownKind, NodeReport } from '../safety/report.ts';
import { listDistressTraits, type DistressCode } from './distress-codes.ts';

/** A problem on a node that its guard reports. */
export interface Distress {
  /** Null when the message is that of an unclassified error. */
  readonly code: DistressCode | null;
  readonly message: string;
  /** Only for `ValidatorDown`, where the default is `other`. */
  readonly kind?: DownKind;
}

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

/**
 * A report has room for one distress. The guard's own comes first, but it lasts, and must not hide
 * a client that has got a key behind its back. Active session keys may be in order, so they wait.
 */
export const pickDistress = (own: Distress | null, health: Distress | null): Distress | null => {
  const traits = health ? listDistressTraits(health.code) : [];
  const mayBeInOrder = traits.includes('faultless') || traits.includes('waiting');
  const awaitsClient = own !== null && listDistressTraits(own.code).includes('awaitsClient');
  const waitsInVain = awaitsClient && health?.kind === 'interrupted';
  const comesFirst = waitsInVain || (traits.includes('risksTwoSigners') && !mayBeInOrder);
  return comesFirst ? health : (own ?? health);
};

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
  code: 'DutiesRefused',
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
