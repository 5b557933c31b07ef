/**
 * Permissions that no recorded call needs, each with its reason. A key is a prefix of the
 * permission's name in permissions.ts.
 */

const cloudFormation = 'made by CloudFormation while it deploys, which nothing here can watch';

const freezes =
  'in the simulator the survey freezes the fleet; functions/failover/breaker.test.ts shows the watch';

const noClient =
  'the simulator runs no client; test/infra/iam/allowed.test.ts asks for this write by itself';
const clientItems = ['', '2', '3', '4'].flatMap((place) => {
  const statement = `NodePolicy Report${place} dynamodb:PutItem`;
  const validator = `\${aws:PrincipalTag/baton-validator${place && `-${place}`}}`;
  return [[`${statement} node#${validator}#\${aws:PrincipalTag/baton-node}#client`, noClient]];
});

const shards =
  'the simulator has one watcher; functions/watch/shards.integration.test.ts shows several';
const gate =
  'no validator of the simulator has custody gate; test/infra/iam/gate.test.ts asks each of these with its real input';
const heldByFloor =
  'read where a floor keeps the holder silent; functions/failover/recorded-votes.test.ts does';
const attesting =
  'an approval is pressed here; functions/operators/slack-form.test.ts sends an attestation, and Answer makes the same calls for one';

export const unseen: Readonly<Record<string, string>> = {
  'DeployerPolicy ': cloudFormation,
  'DeployerServicesPolicy ': cloudFormation,
  ...(Object.fromEntries(clientItems) as Record<string, string>),
  'DoctorPolicy FindStack ':
    'asked before a command has its context; test/integration/cli/settings.test.ts makes the call',
  ...Object.fromEntries(
    ['FenceRole', 'RejoinRole', 'FenceTestRole', 'DoctorPolicy'].map((holder) => [
      `${holder} Reach `,
      'the simulator has one account; test/integration/accounts makes these calls',
    ]),
  ),
  'CustodianPolicy ReadItems dynamodb:BatchGetItem ':
    'the same items as GetItem; a statement of its own would not fit into the policy',
  'GateNodePolicy ': gate,
  'CustodianPolicy OpenAndClose ': gate,
  'CustodianPolicy StoreKeyAndConfig dynamodb:PutItem member#*': gate,
  'CustodianPolicy ReadItems dynamodb:GetItem member#*': gate,
  'RequesterPolicy ReadItems dynamodb:GetItem member#*': gate,
  'RequesterPolicy ReadItems dynamodb:GetItem arbiter#*': gate,
  'FailoverRole DeliverLog ': 'Step Functions checks and uses these when a state machine has a log',
  'AssessRole ReadItems dynamodb:GetItem planned#*':
    'read for a planned move; the simulator asks for none, functions/failover/assess-planned.test.ts does',
  'SlackRole ReadItems dynamodb:GetItem config#*': attesting,
  'SlackRole ReadItems dynamodb:GetItem looks#*': attesting,
  'SlackRole CountAnswer dynamodb:PutItem looks#*': attesting,
  'AssessRole ReadItems dynamodb:GetItem signed#*': heldByFloor,
  'AssessRole ReadImportedVote ': heldByFloor,
  'VerifyRole ReadItems dynamodb:GetItem node#*': heldByFloor,
  'VerifyRole ReadItems dynamodb:GetItem signed#*': heldByFloor,
  'VerifyRole ReadImportedVote ': heldByFloor,
  'ReinstateRole ReadItems dynamodb:GetItem approval#*':
    'read where two people lower a floor; functions/failover/lower-floor.test.ts does',

  'WatchRole Freeze ': freezes,
  'StartOnAlarmRole TellPeople ':
    'the simulator has one validator, of which no limit holds anything back; functions/watch/hourly-limit.integration.test.ts shows it',
  'WatchRole ReadItems dynamodb:BatchGetItem watcher#': shards,
  'WatchRole HandOver dynamodb:UpdateItem watcher#': shards,
};
