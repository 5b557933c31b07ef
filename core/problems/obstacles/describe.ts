import { endWithPeriod } from '../../format.ts';
import type { ObstacleCode, TrackedObstacle } from './obstacle.ts';

/** The cause and the remedy of each obstacle, as notices and every view show them. */

interface Subject {
  readonly validator: string;
  readonly node: string;
  readonly detail: string;
}

interface Wording {
  /** Completes "because …". */
  readonly cause: string;
  /** The default is the validator's doctor. */
  readonly command?: string;
  /** False if a failover may still succeed, depending on how the holder fails. */
  readonly blocks: boolean;
  /** Follows the cause, except in a subject. The default is the obstacle's detail. */
  readonly explanation?: string;
  readonly runbook?: string;
}

export const endDryRunCommand = 'sam deploy --parameter-overrides DryRun=false';

const describeFence = (cause: string, validator: string): Wording => ({
  cause,
  command: `baton fence-test ${validator}`,
  blocks: false,
  runbook: 'FenceTestFailed',
});

const wordings: Readonly<Record<ObstacleCode, (subject: Subject) => Wording>> = {
  CustodyKeyDeleted: ({ detail: key }) => ({
    cause: 'the custody key is scheduled for deletion or deleted',
    command: `aws kms cancel-key-deletion --key-id ${key} && aws kms enable-key --key-id ${key}`,
    blocks: true,
    explanation: 'its deletion destroys every sealed key',
  }),
  CustodyKeyDisabled: ({ detail: key }) => ({
    cause: 'the custody key is disabled',
    command: `aws kms enable-key --key-id ${key}`,
    blocks: true,
    explanation: '',
  }),
  ReleaseRefused: ({ validator, node }) => ({
    cause: `the rehearsal of the key's release to ${node} failed`,
    command: `baton doctor ${validator} --vault`,
    blocks: true,
  }),
  ConfigUnsound: () => ({ cause: 'its stored configuration fails a check', blocks: false }),
  RehearsalOverdue: () => ({
    cause: "the daily rehearsal of the key's release has not run",
    blocks: false,
  }),
  StopFenceFailed: ({ validator, node }) =>
    describeFence(`the fence through the SSM agent of ${node} failed its test`, validator),
  PowerFenceFailed: ({ validator, node }) =>
    describeFence(`the power switch of ${node} failed its test`, validator),
  FenceTestOverdue: ({ validator }) => describeFence('the daily fence test has not run', validator),
  NoApprover: () => ({
    cause: 'too few approvers are left',
    command: 'baton apply validators.yaml',
    blocks: false,
    runbook: 'ApprovalWaiting',
  }),
  ClientOutdated: ({ node }) => ({
    cause: `${node} runs an older client than the holder, and needs the same upgrade`,
    blocks: false,
  }),
  ClientSetting: ({ node }) => ({ cause: `the client on ${node} is misconfigured`, blocks: false }),
  TableReplaced: () => ({
    cause: 'the table was restored or replaced',
    blocks: true,
    runbook: 'TableUnsafe',
  }),
  OrderUnreadable: ({ node }) => ({
    cause: `the record of the last order to ${node} cannot be read`,
    blocks: false,
  }),
  CheckFailed: () => ({ cause: 'the survey cannot complete its checks', blocks: false }),
  FleetFrozen: () => ({
    cause: 'the breaker is open',
    command: 'baton breaker',
    blocks: true,
    runbook: 'NeedsPerson',
  }),
  DryRun: () => ({ cause: 'the stack has DryRun=true', command: endDryRunCommand, blocks: true }),
  Paused: ({ validator }) => ({
    cause: 'a pause is still in effect',
    command: `baton resume ${validator}`,
    blocks: true,
    runbook: 'FleetPaused',
  }),
  WatchStopped: () => ({
    cause: 'the watch is not running',
    blocks: false,
    runbook: 'WatcherSilent',
  }),
  VantagesLost: () => ({
    cause: 'too few vantages follow the chain',
    blocks: false,
    runbook: 'ChainUnobservable',
  }),
  OwnKey: () => ({
    cause: 'a node can sign without its guard',
    blocks: true,
    runbook: 'NeedsPerson',
  }),
  StandbyNotReady: ({ node }) => ({ cause: `the standby ${node} is not ready`, blocks: true }),
  MemberNotSigning: ({ node }) => ({ cause: `the member ${node} does not sign`, blocks: true }),
  GuardUnarmed: ({ validator, node }) => ({
    cause: `the guard of ${node} is not armed`,
    command: `baton node add --all --validator ${validator}`,
    blocks: false,
    runbook: 'GuardUnarmed',
  }),
  NoProof: ({ node }) => ({
    cause: `no accepted evidence could prove that ${node} has stopped`,
    blocks: true,
    runbook: 'GuardSilent',
  }),
};

export interface ObstacleDescription {
  readonly blocks: boolean;
  readonly cause: string;
  /** Completes the name of a validator, or a list of them. */
  readonly summary: string;
  /** The summary and the detail, up to the end of the sentence. */
  readonly text: string;
  readonly command: string;
  readonly runbook: string;
}

export const describeObstacle = (
  validator: string,
  { code, node = '', detail = '', hasSpare }: TrackedObstacle,
): ObstacleDescription => {
  const wording = wordings[code]({ validator, node, detail });
  const { cause, command = `baton doctor ${validator}`, runbook = 'StandbyNotReady' } = wording;
  const blocks = wording.blocks && !hasSpare;
  const summary = `${blocks ? 'cannot' : 'might not'} fail over, because ${cause}`;
  const { explanation = detail } = wording;
  const text = endWithPeriod(explanation === '' ? summary : `${summary}: ${explanation}`);
  return { blocks, cause, summary, text, command, runbook };
};
