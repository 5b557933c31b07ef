import {
  choice,
  flag,
  list,
  matching,
  number,
  optionalKeyArn,
  optionalOwnKeyArn,
  optionalRegion,
  optionalRoleArn,
  type Parameter,
} from './helpers/parameter-types.ts';

/** Keep each description short. What else the reference says is in parameter-details.ts. */
export const parameters = {
  Mode: choice(
    'home',
    ['home', 'vantage'],
    'home: deploys all of Baton. vantage: deploys only a watcher in another Region, which probes ' +
      'from there and starts failovers in the home stack.',
  ),
  DryRun: flag(
    true,
    'true: Baton only reports what each failover would have done. false: it moves validators.',
  ),
  ApprovalRequired: flag(
    true,
    'true: an approver must confirm every failover, even for validators whose policy is auto.',
  ),
  FailoversPerHour: number(
    5,
    [1, 100],
    'Maximum number of automatic failovers on one chain in an hour.',
  ),
  FleetFailoversPerHour: number(
    50,
    [1, 1000],
    'Maximum number of automatic failovers on all chains together in an hour.',
  ),
  NodeRolePrefix: matching(
    '^[A-Za-z0-9_-]{4,40}$',
    '4 to 40 of A-Z, a-z, 0-9, _ and -',
    "Prefix of the names of the nodes' IAM roles. Baton releases keys only to roles with this " +
      'prefix.',
    'baton-node-',
  ),
  SigningKeyArns: list(
    matching(
      String.raw`^$|^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$`,
      'empty, or ARNs of KMS keys, no aliases',
      'Comma-separated ARNs of the KMS signing keys of validators with custody gate ' +
        '(docs/advanced.md#active-active-signing).',
    ),
  ),
  AlertEmail: matching(
    String.raw`^$|^[^@\s]{1,64}@[^@\s]{1,190}$`,
    'empty or an e-mail address',
    'E-mail address that receives all alerts, once its owner has confirmed the subscription. ' +
      'Empty for none.',
  ),
  ApprovalWaitingSeconds: number(
    300,
    [60, 86400],
    'Seconds that an approval may wait before the alarm ApprovalWaiting fires.',
  ),
  DrillOverdueDays: number(
    90,
    [1, 365],
    'The alarm DrillOverdue fires when a validator has not been moved for this many days.',
  ),
  AlertTestOverdueDays: number(
    30,
    [1, 365],
    'The alarm AlertDeliveryUntested fires when no alert test was acknowledged for this many ' +
      'days.',
  ),
  AlertTestEvery: choice(
    'rate(7 days)',
    ['never', 'rate(1 day)', 'rate(7 days)', 'rate(14 days)', 'rate(28 days)'],
    'How often Baton sends a test alert for someone to acknowledge. Choose never to turn the ' +
      'test off.',
  ),
  AlertTestAnswerHours: number(
    72,
    [1, 720],
    'The alarm AlertDeliveryUntested fires when neither a test alert nor a later one is ' +
      'acknowledged within this many hours.',
  ),
  FenceTestEvery: choice(
    'rate(1 day)',
    ['rate(1 hour)', 'rate(6 hours)', 'rate(1 day)'],
    'How often Baton tests each fence that acts on a machine. The test stops nothing.',
  ),
  PowerSubnetIds: list(
    matching(
      '^$|^subnet-([0-9a-f]{8}|[0-9a-f]{17})$',
      'empty, or ids of subnets',
      'Comma-separated subnets from which Fence, FenceTest and Rejoin reach management ' +
        'controllers and webhooks.',
    ),
  ),
  PowerSecurityGroupIds: list(
    matching(
      '^$|^sg-([0-9a-f]{8}|[0-9a-f]{17})$',
      'empty, or ids of security groups',
      'Security groups of Fence, FenceTest and Rejoin. Set them together with PowerSubnetIds.',
    ),
  ),
  VantageSubnetIds: list(
    matching(
      '^$|^subnet-([0-9a-f]{8}|[0-9a-f]{17})$',
      'empty, or ids of subnets',
      'Comma-separated subnets for the functions that probe the chain, if your vantages have ' +
        'private addresses.',
    ),
  ),
  VantageSecurityGroupIds: list(
    matching(
      '^$|^sg-([0-9a-f]{8}|[0-9a-f]{17})$',
      'empty, or ids of security groups',
      'Security groups of the functions that probe. Set them together with VantageSubnetIds.',
    ),
  ),
  RelayEnabled: flag(
    false,
    'true: alerts also go to pagers, chats or webhooks. This needs the SSM parameter described ' +
      'in docs/guides/alerts.md.',
  ),
  SingleOperator: flag(
    false,
    'true: one person may approve their own requests, so nobody else checks a move or an ' +
      'attestation. false: a second operator must approve.',
  ),
  CreateHumanRoles: flag(
    true,
    'true: creates the roles requester, approver, custodian and deployer. false: only their ' +
      'policies, for IAM Identity Center.',
  ),
  PermissionsBoundaryArn: matching(
    String.raw`^$|^arn:aws[a-z-]*:iam::(\d{12}|aws):policy/[\w+=,.@/-]{1,512}$`,
    'empty or the ARN of an IAM policy',
    'A permissions boundary for every role of this stack. Empty for none.',
  ),
  PipelineRoleArn: optionalRoleArn(
    'The IAM role of your pipeline. It may assume the deployer role without MFA. Empty for none.',
  ),
  ApprovalsPerSecond: number(
    5,
    [1, 100],
    'Requests per second that the approvals endpoint accepts. It throttles the rest.',
  ),
  SlackEnabled: flag(
    false,
    'true: Baton posts to Slack, with buttons to approve or deny. This needs the SSM parameter ' +
      'described in docs/guides/alerts.md.',
  ),
  DrillsEnabled: flag(
    false,
    'true: a schedule moves each validator that has policy.drill to a standby and back.',
  ),
  Monitoring: choice(
    'full',
    ['essential', 'full'],
    'full: all alarms and metrics, and the dashboard with the console. essential: pages for the ' +
      'same failures at a lower cost, without the dashboard.',
  ),
  WatchMemoryMb: number(
    256,
    [256, 3008],
    'Memory of each watcher in MB. baton doctor names the size that a fleet needs.',
  ),
  WatchShards: choice(
    '1',
    ['1', '2', '5', '10'],
    'Number of watchers that share the fleet. Each runs all the time. baton doctor names the ' +
      'number that a fleet needs.',
  ),
  SurveyShards: choice(
    '1',
    ['1', '2', '4', '8', '16'],
    'Number of surveys that share the fleet each minute. Use one for every 1000 validators.',
  ),
  ValidatorsMeasured: number(
    10,
    [0, 50],
    'Number of validators, counted from the start of the fleet, that get their own metrics for ' +
      'term, phase and verdict.',
  ),
  RunbooksUrl: matching(
    '^(https://[A-Za-z0-9._~:/%-]+/)?$',
    'empty, or an https address that ends with a slash',
    "URL of your team's copy of docs/runbooks, ending in a slash. Pages, alarms and the dashboard " +
      'link each problem to its runbook there.',
  ),
  LogRetentionDays: {
    Type: 'Number',
    Description: 'Number of days that logs are kept.',
    Default: 90,
    AllowedValues: [14, 30, 60, 90, 180, 365, 400, 731, 1827],
  },
  CanaryValidators: matching(
    '^[a-z0-9-]{1,40}(,[a-z0-9-]{1,40}){0,19}$',
    'none, or up to 20 validators separated by commas',
    'baton upgrade --canary sets this. These validators get the newest functions; all others get ' +
      'the alias stable. Leave it at none.',
    'none',
  ),
  LegacyRequesterRights: flag(
    false,
    'true: requesters with an old command line can start failovers directly, and so bypass the ' +
      'second person. Use it only during an upgrade.',
  ),
  CarryToKeyArn: optionalKeyArn(
    'While you move keys to another stack in this Region, the CustodyKeyArn of that stack ' +
      '(docs/operations/keys.md#leave-baton). Otherwise empty.',
  ),
  CarryFromRoleArn: optionalRoleArn(
    'While you move keys here from another stack, the custodian role of that stack. Otherwise ' +
      'empty.',
  ),
  ReplicaRegion1: optionalRegion(
    'The first of two more Regions that keep a consistent copy of the table. The copies protect ' +
      'only the records. Empty for one Region.',
  ),
  ReplicaKeyArn1: optionalOwnKeyArn('KMS key in ReplicaRegion1 for the table there.'),
  ReplicaRegion2: optionalRegion(
    'The second Region that keeps a copy of the table. See ReplicaRegion1.',
  ),
  ReplicaKeyArn2: optionalOwnKeyArn('KMS key in ReplicaRegion2 for the table there.'),
  VantageName: matching(
    '^[a-z0-9][a-z0-9-]{0,39}$',
    '1 to 40 of a-z, 0-9 and -',
    'Name of the watcher in this stack. Each stack needs a different name.',
    'home',
  ),
  HomeRegion: optionalRegion(
    'Mode vantage: the Region of the home stack. Take this value and the next three from the ' +
      'outputs of that stack.',
  ),
  HomeTableArn: matching(
    String.raw`^$|^arn:aws[a-z-]*:dynamodb:[a-z0-9-]+:\d{12}:table/[A-Za-z0-9_.-]{3,255}$`,
    'empty or the ARN of a DynamoDB table',
    'Mode vantage: LeaseTableArn of the home stack.',
  ),
  HomeTableKeyArn: optionalKeyArn('Mode vantage: TableKeyArn of the home stack.'),
  HomeStateMachineArn: matching(
    String.raw`^$|^arn:aws[a-z-]*:states:[a-z0-9-]+:\d{12}:stateMachine:[A-Za-z0-9_-]{1,80}$`,
    'empty or the ARN of a state machine',
    'Mode vantage: StateMachineArn of the home stack.',
  ),
} satisfies Record<string, Parameter>;

export type ParameterName = keyof typeof parameters;

/**
 * The sections of the template, the reference and the CloudFormation console. `sam deploy --guided`
 * shows no sections, but asks in this order.
 */
export const parameterGroups: Readonly<Record<string, readonly ParameterName[]>> = {
  'Start here': [
    'AlertEmail',
    'SingleOperator',
    'SlackEnabled',
    'RelayEnabled',
    'Monitoring',
    'DryRun',
  ],
  'What Baton may do': [
    'ApprovalRequired',
    'FailoversPerHour',
    'FleetFailoversPerHour',
    'NodeRolePrefix',
    'SigningKeyArns',
    'DrillsEnabled',
  ],
  Alerts: [
    'ApprovalWaitingSeconds',
    'DrillOverdueDays',
    'AlertTestOverdueDays',
    'AlertTestEvery',
    'AlertTestAnswerHours',
    'FenceTestEvery',
  ],
  'Vantages in your network': ['VantageSubnetIds', 'VantageSecurityGroupIds'],
  'Power switches in your network': ['PowerSubnetIds', 'PowerSecurityGroupIds'],
  People: ['CreateHumanRoles', 'PipelineRoleArn', 'PermissionsBoundaryArn', 'ApprovalsPerSecond'],
  'Copies of the table in two more Regions': [
    'ReplicaRegion1',
    'ReplicaKeyArn1',
    'ReplicaRegion2',
    'ReplicaKeyArn2',
  ],
  'A vantage in another Region': [
    'Mode',
    'VantageName',
    'HomeRegion',
    'HomeTableArn',
    'HomeTableKeyArn',
    'HomeStateMachineArn',
  ],
  'Upgrading and moving': [
    'CanaryValidators',
    'LegacyRequesterRights',
    'CarryToKeyArn',
    'CarryFromRoleArn',
  ],
  Costs: [
    'WatchMemoryMb',
    'WatchShards',
    'SurveyShards',
    'ValidatorsMeasured',
    'LogRetentionDays',
    'RunbooksUrl',
  ],
};
