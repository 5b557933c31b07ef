import { parameters, type ParameterName } from './parameters.ts';

/** What docs/reference/parameters.md says after a parameter's short description. */
const details: Partial<Record<ParameterName, string>> = {
  DryRun: 'With true, every failover ends after Assess. A real drill needs false.',
  FailoversPerHour:
    'It limits the harm when several vantages have the same fault. baton breaker --lift lets ' +
    'the rest start. Use the same value in every vantage stack.',
  FleetFailoversPerHour:
    'The limit is never less than FailoversPerHour. Set it above the number of machines that ' +
    'sign in one zone. Use the same value in every vantage stack.',
  SigningKeyArns:
    'With more than eight, only the tag baton-validator limits which key a node may use.',
  AlertEmail: 'You can add other subscribers to the topic.',
  FenceTestEvery:
    'The daily test runs every 22 hours, so that a failure is reported within a day. ' +
    'FenceTestFailed fires after 26 hours without success.',
  PowerSubnetIds:
    'If empty, those functions run outside any VPC ' +
    '(docs/operations/machines.md#tls-and-network).',
  PowerSecurityGroupIds:
    'They must allow outbound traffic to the controllers. They must also allow HTTPS to ' +
    "DynamoDB and STS, and to SSM and EC2 in the nodes' Regions.",
  VantageSubnetIds:
    'If empty, they run outside any VPC (docs/reference/validators.md#private-vantages).',
  VantageSecurityGroupIds:
    'They must allow outbound traffic to the vantages, and HTTPS to DynamoDB, KMS, SNS, SSM and ' +
    'Step Functions.',
  RelayEnabled: 'false: the stack creates no relay.',
  SingleOperator: 'With true, that person gets one role for everything (docs/guides/people.md).',
  SlackEnabled: 'false: the stack creates nothing for Slack.',
  DrillsEnabled:
    'Drills pass the same checks as other moves. false: the stack creates no drill schedule.',
  Monitoring:
    'essential also has fewer alarms and metrics, and no traces of scheduled calls ' +
    '(docs/reference/metrics.md). baton eject chooses essential for a new stack.',
  WatchMemoryMb: 'Watchers run all the time, and their CPU share grows with memory.',
  ValidatorsMeasured: 'Each costs one metric, plus two in hours when it is moved or unhealthy.',
  LegacyRequesterRights:
    'They can also start alert tests directly. A requester can start a failover in any name, or ' +
    'as an automatic one. Anyone with sns:Publish can forge alerts and close pages. Fencing ' +
    'still applies. Set it back to false once you have upgraded their command lines.',
  ReplicaRegion1:
    'Guards, functions and sealed keys use only the home Region. While it is down, nothing ' +
    'fails over and guards follow onControlPlaneLoss.',
};

export const explainParameter = (name: ParameterName): string =>
  `${parameters[name].Description} ${details[name] ?? ''}`.trimEnd();
