/** Every failure that an operator can encounter has a stable code, a message and a fix. */

export const errorCodes = [
  /** A command, request or event is invalid. */
  'InputInvalid',
  /** validators.yaml or a parameter is invalid. */
  'ConfigInvalid',
  /** The timing does not guarantee that a guard stops before its lease ends. */
  'TimingUnsafe',
  /** The chain kind is unknown. */
  'ChainUnknown',
  /** The validator has no such node. */
  'HolderUnknown',
  /** The key file is too large. */
  'KeyTooLarge',
  /** No key is sealed for the validator. */
  'KeyMissing',
  /** The key file is malformed or belongs to another validator. */
  'KeyInvalid',
  /** The key belongs to another validator of this stack, or has left for another stack. */
  'KeyInUse',
  /** The plan has changed since you read it. */
  'PlanChanged',
  /** Another term or execution has taken over. This is normal. */
  'StaleTerm',
  /** The validator is not enrolled. */
  'LeaseMissing',
  /** An item in the lease table is malformed. */
  'LeaseInvalid',
  /** The lease table did not respond. */
  'LeaseUnreachable',
  /** The validator is already enrolled. */
  'AlreadyEnrolled',
  /** The approval is for another plan, has expired, or was not confirmed. */
  'ApprovalInvalid',
  /** No request is pending. */
  'ApprovalUnknown',
  /** The request has expired. */
  'ApprovalExpired',
  /** You are not an approver, made the request yourself, or have already decided. */
  'ApproverNotAllowed',
  /** The validator is paused. */
  'Paused',
  /** The breaker is open. Baton takes no term and releases no key until someone clears it. */
  'FleetFrozen',
  /** The breaker has changed since you read it. */
  'BreakerChanged',
  /** Another execution has already sent the same request. */
  'QuestionOpen',
  /** The stack moves nothing because `DryRun` is on. */
  'DryRun',
  /** The standby is not ready to take over. */
  'CandidateNotReady',
  /** The standby's machine was drained, or became full, after the move was planned. */
  'MachineUnavailable',
  /** The validator signed again before the failover began, so Baton fenced nothing. */
  'Recovered',
  /** Too few vantages can tell whether the validator signs, so Baton fenced nothing. */
  'Unobservable',
  /** The chain has halted, and nothing shows that a failover would help. */
  'ChainHalted',
  /** The evidence is for another term, or the policy does not accept it. */
  'EvidenceRefused',
  /** No accepted proof is available for the holder, so Baton started nothing. */
  'EvidenceImpossible',
  /** Nothing proves that the last holder of a retired validator has stopped. */
  'HolderNotFenced',
  /** The chain shows that the validator is still signing. */
  'HolderSigns',
  /** Another execution is moving the validator, or has moved it. */
  'RecoverRefused',
  /** Baton cannot determine the last duty that may have been signed. */
  'WatermarkUnknown',
  /** SSM did not respond, or the command failed on the node. */
  'CommandFailed',
  /** The power request failed or timed out. */
  'PowerFailed',
  /** KMS refused the request or did not respond. */
  'KeyServiceFailed',
  /** A service did not respond, or the execution was not found. */
  'WorkflowFailed',
  /** Baton cannot observe the chain. */
  'ProbeFailed',
  /** An endpoint of the chain did not respond, or is overloaded. */
  'EndpointUnreachable',
  /** The guard's configuration or state is unsafe. */
  'GuardRefused',
  /**
   * Other users can write to the guard's configuration, keys or watermark, or to a parent folder.
   */
  'PathUnsafe',
  /** The key folder is on a disk. */
  'KeyStorageUnsafe',
  /** Swap could write keys to a disk. */
  'SwapUnsafe',
  /** The machine can hibernate, which writes keys to a disk. */
  'HibernationUnsafe',
  /** The node's clocks can run backwards, or none counts time spent suspended. */
  'ClockUnsafe',
  /** Another guard uses this node's identity, probably on a copied machine or disk. */
  'NodeCloned',
  /** The signer refused to sign. */
  'SignerRefused',
  /** A drill did not end as expected. */
  'DrillFailed',
  /** A real drill would be unsafe or disruptive now. */
  'DrillRefused',
  /** There is no such validator. */
  'ValidatorUnknown',
  /** The lease table is not strongly consistent, so it cannot serve as a lock. */
  'TableUnsafe',
  /**
   * The table or lease was restored or replaced. Baton releases no key until every node uses it.
   */
  'TableReplaced',
  /** The code does not match the latest alert test. */
  'AlertTestUnknown',
  /** An alert could not be sent. */
  'AlertFailed',
  /** The validator already has a planned move. Cancel it first. */
  'MovePlanned',
  /** There is no such planned move. */
  'MoveUnknown',
  /** `custody` cannot change after enrolment. */
  'CustodyFixed',
  /** With custody gate all members sign, so there is nothing to move. */
  'NothingToMove',
  /** The validator has custody gate but no arbiter, so it cannot sign. */
  'ArbiterMissing',
  /** The arbiter is permanently closed. */
  'ArbiterClosed',
  /** A step of `baton node` or `baton upgrade` failed. Run the command again to continue. */
  'SetupFailed',
  /** A validator is unhealthy, or its planned move failed. Later validators were not touched. */
  'UpgradeStopped',
  /** The node, validator or state file is still in use. */
  'StillInUse',
  /** The validator is retired. */
  'ValidatorRetired',
  /** No earlier configuration is stored. */
  'NothingToUndo',
] as const;

/** A stable error code. It is also the error name that the state machine matches. */
export type ErrorCode = (typeof errorCodes)[number];

/** Codes are frozen, and some cover several situations. A reason distinguishes them. */
export const errorReasons = [
  /** The validator is monitored without nodes, so it has no key and no lease. */
  'NoNodes',
  /** The validator is prepared: it has nodes, but no lease, and signs with its own key. */
  'NotEnrolled',
  /** The table responded, but other writers won the race on every try. Retry. */
  'WriteContention',
  /** Someone else changed the item after this command read it. */
  'ConcurrentChange',
  /** A service other than the lease table did not respond. */
  'ServiceUnreachable',
  /** Your role lacks a permission. */
  'AccessDenied',
  /** Your AWS credentials are missing or have expired. */
  'CredentialsInvalid',
  /** You declined the confirmation prompt. */
  'NotConfirmed',
  /** Baton produced a result or an item that fails its own schema. Report it. */
  'OutputInvalid',
  /** A newer version of Baton wrote the data. Upgrade this program. */
  'UpgradeRequired',
  /** The command stopped waiting, but the execution continues. */
  'StillRunning',
] as const;
export type ErrorReason = (typeof errorReasons)[number];

export interface ErrorParts {
  /** The next command or edit. */
  readonly fix: string;
  readonly reason?: ErrorReason | undefined;
  readonly cause?: unknown;
  readonly field?: string | undefined;
}

interface ErrorJson {
  code: ErrorCode;
  reason?: ErrorReason;
  message: string;
  fix: string;
  field?: string;
}

/** The one error class. Its `name` is its code, so that Step Functions can match it. */
export class BatonError extends Error {
  readonly code: ErrorCode;
  readonly reason: ErrorReason | undefined;
  readonly fix: string;
  readonly field: string | undefined;

  constructor(code: ErrorCode, message: string, parts: ErrorParts) {
    super(message, parts.cause === undefined ? undefined : { cause: parts.cause });
    this.name = code;
    this.code = code;
    this.reason = parts.reason;
    this.fix = parts.fix;
    this.field = parts.field;
  }

  toJSON(): ErrorJson {
    return {
      code: this.code,
      ...(this.reason === undefined ? {} : { reason: this.reason }),
      message: this.message,
      fix: this.fix,
      ...(this.field === undefined ? {} : { field: this.field }),
    };
  }
}
