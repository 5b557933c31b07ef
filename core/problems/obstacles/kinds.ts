import { endWithPeriod } from '../../format.ts';

/**
 * What would keep a validator from failing over. Programs read these codes, and released commands
 * show no stored obstacle at all beside one that they do not know. So add a new one to ../kinds.ts.
 */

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
  /** Follows the cause, except in a subject. The default is the obstacle's detail. */
  readonly explanation?: string;
}

export interface ObstacleKind {
  /** Every survey sees it, or only an inspection, which makes further requests every ten minutes. */
  readonly seenBy: 'survey' | 'inspection';
  /** False if a failover may still succeed, depending on how the holder fails. */
  readonly blocks: boolean;
  readonly runbook?: string;
  readonly describe: (subject: Subject) => Wording;
}

export const endDryRunCommand = 'sam deploy --parameter-overrides DryRun=false';

const fenceFault = (getCause: (node: string) => string): ObstacleKind => ({
  seenBy: 'inspection',
  blocks: false,
  runbook: 'FenceTestFailed',
  describe: ({ validator, node }) => ({
    cause: getCause(node),
    command: `baton fence-test ${validator}`,
  }),
});

export const obstacleKinds = {
  CustodyKeyDeleted: {
    seenBy: 'inspection',
    blocks: true,
    describe: ({ detail: key }) => ({
      cause: 'the custody key is scheduled for deletion or deleted',
      command: `aws kms cancel-key-deletion --key-id ${key} && aws kms enable-key --key-id ${key}`,
      explanation: 'its deletion destroys every sealed key',
    }),
  },
  CustodyKeyDisabled: {
    seenBy: 'inspection',
    blocks: true,
    describe: ({ detail: key }) => ({
      cause: 'the custody key is disabled',
      command: `aws kms enable-key --key-id ${key}`,
      explanation: '',
    }),
  },
  ReleaseRefused: {
    seenBy: 'inspection',
    blocks: true,
    describe: ({ validator, node }) => ({
      cause: `the rehearsal of the key's release to ${node} failed`,
      command: `baton doctor ${validator} --vault`,
    }),
  },
  ConfigUnsound: {
    seenBy: 'inspection',
    blocks: false,
    describe: () => ({ cause: 'its stored configuration fails a check' }),
  },
  RehearsalOverdue: {
    seenBy: 'inspection',
    blocks: false,
    describe: () => ({ cause: "the daily rehearsal of the key's release has not run" }),
  },
  StopFenceFailed: fenceFault(
    (node) => `the fence through the SSM agent of ${node} failed its test`,
  ),
  PowerFenceFailed: fenceFault((node) => `the power switch of ${node} failed its test`),
  FenceTestOverdue: fenceFault(() => 'the daily fence test has not run'),
  NoApprover: {
    seenBy: 'inspection',
    blocks: false,
    describe: () => ({
      cause: 'too few approvers are left',
      command: 'baton apply validators.yaml',
    }),
  },
  ClientOutdated: {
    seenBy: 'inspection',
    blocks: false,
    runbook: 'StandbyNotReady',
    describe: ({ node }) => ({
      cause: `${node} runs an older client than the holder, and needs the same upgrade`,
    }),
  },
  ClientSetting: {
    seenBy: 'inspection',
    blocks: false,
    runbook: 'StandbyNotReady',
    describe: ({ node }) => ({ cause: `the client on ${node} is misconfigured` }),
  },
  TableReplaced: {
    seenBy: 'inspection',
    blocks: true,
    runbook: 'TableUnsafe',
    describe: () => ({ cause: 'the table was restored or replaced' }),
  },
  OrderUnreadable: {
    seenBy: 'inspection',
    blocks: false,
    describe: ({ node }) => ({ cause: `the record of the last order to ${node} cannot be read` }),
  },
  CheckFailed: {
    seenBy: 'inspection',
    blocks: false,
    describe: () => ({ cause: 'the survey cannot complete its checks' }),
  },
  FleetFrozen: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'NeedsPerson',
    describe: () => ({ cause: 'the breaker is open', command: 'baton breaker' }),
  },
  DryRun: {
    seenBy: 'survey',
    blocks: true,
    describe: () => ({ cause: 'the stack has DryRun=true', command: endDryRunCommand }),
  },
  Paused: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'FleetPaused',
    describe: ({ validator }) => ({
      cause: 'a pause is still in effect',
      command: `baton resume ${validator}`,
    }),
  },
  WatchStopped: {
    seenBy: 'survey',
    blocks: false,
    runbook: 'WatcherSilent',
    describe: () => ({ cause: 'the watch is not running' }),
  },
  VantagesLost: {
    seenBy: 'survey',
    blocks: false,
    runbook: 'ChainUnobservable',
    describe: () => ({ cause: 'too few vantages follow the chain' }),
  },
  OwnKey: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'NeedsPerson',
    describe: () => ({ cause: 'a node can sign without its guard' }),
  },
  StandbyNotReady: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'StandbyNotReady',
    describe: ({ node }) => ({ cause: `the standby ${node} is not ready` }),
  },
  MemberNotSigning: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'StandbyNotReady',
    // It has a detail only if the guard runs without a key.
    describe: ({ validator, node, detail }) =>
      detail === ''
        ? { cause: `the member ${node} does not sign` }
        : { cause: `${node} is not a member`, command: `baton gate add ${validator} ${node}` },
  },
  GuardUnarmed: {
    seenBy: 'survey',
    blocks: false,
    runbook: 'GuardUnarmed',
    describe: ({ validator, node }) => ({
      cause: `the guard of ${node} is not armed`,
      explanation: 'only a new term arms it, so carry the policy to the guards',
      command: `baton node add --all --validator ${validator}`,
    }),
  },
  NoProof: {
    seenBy: 'survey',
    blocks: true,
    runbook: 'GuardSilent',
    describe: ({ node }) => ({
      cause: `no accepted evidence could prove that ${node} has stopped`,
    }),
  },
} as const satisfies Record<string, ObstacleKind>;

export type ObstacleCode = keyof typeof obstacleKinds;
export const obstacleCodes = Object.keys(obstacleKinds) as [ObstacleCode, ...ObstacleCode[]];

export const isObstacleCode = (code: string): code is ObstacleCode =>
  Object.hasOwn(obstacleKinds, code);

export interface ObstacleDescription {
  readonly blocks: boolean;
  readonly cause: string;
  /** Completes the name of a validator, or a list of them. */
  readonly summary: string;
  /** The validator, the summary and the detail. */
  readonly text: string;
  readonly command: string;
}

interface Obstacle {
  readonly code: ObstacleCode;
  readonly node?: string | undefined;
  readonly detail?: string | undefined;
  readonly hasSpare?: boolean | undefined;
}

export const describeObstacle = (
  validator: string,
  { code, node = '', detail = '', hasSpare }: Obstacle,
): ObstacleDescription => {
  const kind: ObstacleKind = obstacleKinds[code];
  const wording = kind.describe({ validator, node, detail });
  const { cause, command = `baton doctor ${validator}`, explanation = detail } = wording;
  const blocks = kind.blocks && !hasSpare;
  const summary = `${blocks ? 'cannot' : 'might not'} fail over, because ${cause}`;
  const sentence = explanation === '' ? summary : `${summary}: ${explanation}`;
  return { blocks, cause, summary, text: `${validator} ${endWithPeriod(sentence)}`, command };
};
