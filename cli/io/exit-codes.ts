import type { ErrorCode } from '../../core/errors.ts';

/** Exit codes of `baton`, stable across versions. */
export const exitCodes = {
  done: 0,
  unexpected: 1,
  badInput: 2,
  /** A drill found two signatures for one duty. */
  signedTwice: 3,
  /** The command itself was refused, and started or changed nothing. */
  refused: 4,
  /**
   * AWS did not respond, so the request may or may not have taken effect. For `watch`, a chain's
   * endpoint or an alert destination did not.
   */
  unreachable: 5,
  /** An execution ended without the candidate signing, also if Assess or an approver refused it. */
  notReached: 6,
  /** `doctor`, `fence-test` or `watch --once` found a problem that must be fixed. */
  notFit: 7,
  /** `verify-bundle` found that a bundle was changed, or that it contradicts itself. */
  bundleBroken: 8,
  /** `plan --detailed-exitcode`: the file would change something. */
  wouldChange: 9,
  /** `protect`, `recover`, `node add` or `apply --wait` needs a manual step before it can continue. */
  handedOver: 10,
} as const;

const badInput: readonly ErrorCode[] = [
  'InputInvalid',
  'ConfigInvalid',
  'TimingUnsafe',
  'ChainUnknown',
  'HolderUnknown',
  'KeyTooLarge',
  'KeyInvalid',
  'KeyMissing',
  'ValidatorUnknown',
  'ApprovalUnknown',
  'AlertTestUnknown',
  'MoveUnknown',
];
const unreachable: readonly ErrorCode[] = [
  'LeaseUnreachable',
  'KeyServiceFailed',
  'CommandFailed',
  'PowerFailed',
  'AlertFailed',
  'EndpointUnreachable',
];
const notReached: readonly ErrorCode[] = [
  'WorkflowFailed',
  'DrillFailed',
  'SetupFailed',
  'UpgradeStopped',
];

export const toExitCode = (code: ErrorCode): number => {
  if (badInput.includes(code)) return exitCodes.badInput;
  if (unreachable.includes(code)) return exitCodes.unreachable;
  if (notReached.includes(code)) return exitCodes.notReached;
  return exitCodes.refused;
};
