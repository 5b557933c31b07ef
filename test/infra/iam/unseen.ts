/**
 * Permissions that no recorded call needs, each with its reason. A key is a prefix of the
 * permission's name in permissions.ts.
 */

const cloudFormation =
  'CloudFormation makes these calls during a deployment, which cannot be recorded offline';

const freezes =
  'in the simulator the survey freezes the fleet; functions/failover/breaker.test.ts covers the watch';

const earlierSurvey = 'during an update or a rollback, an earlier release reads these items singly';
const shards =
  'the simulator has one watcher; functions/watch/shards.integration.test.ts covers several';
const gate =
  'no simulated validator is active-active; test/infra/iam/gate.test.ts evaluates each of these with its real input';
const heldByFloor =
  'read when the starting watermark keeps the holder from signing; see functions/failover/recorded-votes.test.ts';
const attesting =
  'only an approval is recorded here; functions/operators/slack-form.test.ts sends an attestation, for which Answer makes the same calls';

const searchesFirst =
  'the code of earlier releases, which runs under this role during an update, searches before every send';

export const unseen: Readonly<Record<string, string>> = {
  'DeployerPolicy ': cloudFormation,
  'DeployerServicesPolicy ': cloudFormation,
  ...Object.fromEntries(
    ['FenceRole', 'RejoinRole', 'FenceTestRole', 'DoctorPolicy'].map((holder) => [
      `${holder} Reach `,
      'the simulator has one account; test/integration/accounts makes these calls',
    ]),
  ),
  'RejoinRole AttachEncryptedVolumes ':
    'EC2 makes this call for the role; see sites.test.ts and denied/keys.ts',
  'FenceTestRole ReadItems dynamodb:GetItem watch#*#home':
    'read before a real cut of a shared machine; see test/safety/sim/tests/rented.test.ts',
  'CustodianPolicy Read dynamodb:BatchGetItem ':
    'the same items as GetItem; a statement of its own would not fit into the policy',
  'CustodianPolicy Read dynamodb:GetItem batch#*':
    'the same statement as BatchGetItem, with which baton status reads a list of moves',
  ...Object.fromEntries(
    ['RequesterPolicy', 'CustodianPolicy'].map((holder) => [
      `${holder} ReadApprovals dynamodb:GetItem .batch`,
      'every operator may run baton approve --show, which is recorded for the approver',
    ]),
  ),
  'SlackRole ReadItems dynamodb:GetItem batch#*#end':
    'read before a decision on a list of moves, which is recorded for Answer; both run the same code',
  'SurveyRole ReadItems dynamodb:GetItem': earlierSurvey,
  'SurveyRole ReadApprovals dynamodb:GetItem': earlierSurvey,
  'TakeRequestRole ReadItems dynamodb:BatchGetItem':
    'the same items as GetItem; the function reads them in batches, and the simulator one by one',
  'DoctorPolicy FindStack cloudformation:DescribeStackEvents':
    'read only after a failed deployment, which the simulator does not have',
  'DoctorPolicy SelfTest ': 'the simulator does not run the self-test',
  ...Object.fromEntries(
    [
      'DoctorPolicy SeeConcurrency cloudwatch:',
      'ReleaseKeyRole GrantToSelfTest ',
      'ReinstateRole GrantToSelfTest ',
      'SelfTestRole Throwaway',
      ...[
        'SearchOwnLog',
        'TestLogGroups',
        'SeeMonitoring',
        'UseTestAlarm',
        'TellPeople',
        'ReadVantages',
        'SeeTable',
        'StartFailover',
      ].map((sid) => `SelfTestRole ${sid} `),
    ].map((permission) => [
      permission,
      'test/integration/self-test makes these calls, with the policies enforced',
    ]),
  ),
  'GateNodePolicy ': gate,
  'CustodianPolicy Arbiter ': gate,
  'CustodianPolicy Store dynamodb:PutItem member#*': gate,
  'CustodianPolicy Read dynamodb:GetItem member#*': gate,
  'RequesterPolicy ReadItems dynamodb:GetItem member#*': gate,
  'FailoverRole DeliverLog ':
    'Step Functions uses these when an update removes or restores the log of an earlier release',
  'FenceTestRole FollowCommands ssm:ListCommands': searchesFirst,
  'WatchRole FindPing ': searchesFirst,
  'AssessRole ReadItems dynamodb:GetItem planned#*':
    'read for a planned move, which the simulator never requests; see functions/failover/assess-planned.test.ts',
  'SlackRole ReadItems dynamodb:GetItem looks#*': attesting,
  'SlackRole CountAnswer dynamodb:PutItem looks#*': attesting,
  'SlackRole ReadItems dynamodb:GetItem node#*': attesting,
  'AnswerRole ReadItems dynamodb:GetItem node#*':
    'no recorded validator has distinct keys; see functions/operators/require-stopped.test.ts',
  'AssessRole ReadImportedVote ': heldByFloor,
  'VerifyRole ReadItems dynamodb:GetItem signed#*': heldByFloor,
  'VerifyRole ReadImportedVote ': heldByFloor,
  'ReinstateRole ReadItems dynamodb:GetItem approval#*':
    'read when two operators lower the starting watermark; see functions/failover/lower-floor.test.ts',

  'WatchRole Freeze ': freezes,
  ...Object.fromEntries(
    ['TellPeople', 'RecordAlerts'].map((statement) => [
      `StartOnAlarmRole ${statement} `,
      'the simulator has one validator, so the hourly limit never applies; see functions/watch/hourly-limit.integration.test.ts',
    ]),
  ),
  'RequestApprovalRole DeferAlerts ':
    'for the end of a replaced request while SNS is down; Conclude runs the same code',
  'ConcludeRole NoteReported ': 'the stable function of 0.6.0 makes this call in a canary upgrade',
  ...Object.fromEntries(
    ['StartOnAlarm', 'TakeRequest', 'AlertTest', 'Slack'].map((name) => [
      `${name}Role TakeTurn `,
      'the notifier makes this call before each message, and is recorded for the other functions',
    ]),
  ),
  'DrillRole ReadItems dynamodb:GetItem table':
    'read only in a restored table; the survey runs the same code',
  'WatchRole ReadItems dynamodb:BatchGetItem watcher#': shards,
  'WatchRole HandOver dynamodb:UpdateItem watcher#': shards,
};
