/**
 * Linter findings that are intentional, each with its reason. A skip that is no longer needed fails
 * the check.
 */

export interface Skip {
  readonly check: string;
  /** Logical ids; `*` for every function. */
  readonly resources: readonly string[];
  readonly reason: string;
}

const functions = ['*Function'];

export const checkovSkips: readonly Skip[] = [
  {
    check: 'CKV_AWS_115',
    resources: functions,
    reason:
      'Reserved concurrency is taken from the whole account, and new accounts have too little to reserve. The workflow runs one step of a failover at a ' +
      'time, the schedules one call a minute and seven short ones every five, and the endpoint is throttled; FunctionThrottled rings when it is not enough.',
  },
  {
    check: 'CKV_AWS_116',
    resources: functions,
    reason:
      'The workflow and the endpoint wait for the answer of their functions. What a schedule or the alarm rule cannot deliver goes to DeadLetterQueue by ' +
      'their own configuration. A watch or survey that fails is worth nothing a minute later; a start-on-alarm or drill that fails is tried twice more by ' +
      'Lambda, and then goes to DeadLetterQueue too. FunctionFailing rings for each of them. A warm-up never fails, and one that is not delivered is nothing.',
  },
  {
    check: 'CKV_AWS_117',
    resources: functions,
    reason:
      'They call AWS and the public RPC of the vantages. In a VPC they would need a NAT gateway, which is one more thing that can fail while a validator ' +
      'is down, and they serve nobody inside one.',
  },
  {
    check: 'CKV_AWS_173',
    resources: functions,
    reason:
      'The environment holds names and switches, and no secret; Lambda encrypts it with its own key. Own rule SecretInline looks for secrets.',
  },
  ...['CKV_AWS_18', 'CKV_AWS_21'].map((check) => ({
    check,
    resources: ['InstallBucket'],
    reason:
      'It holds no secret, and only for a week. A file is named by its sum, which the node checks, so it has no versions.',
  })),
  {
    check: 'CKV_AWS_111',
    resources: ['DeployerServicesPolicy'],
    reason:
      'CloudWatch takes PutCompositeAlarm on * and on nothing narrower; every other write there is held to names of the stack.',
  },
  {
    check: 'CKV_AWS_33',
    resources: ['TableKey', 'SecretsKey'],
    reason:
      'SecretsKey names the roles in a condition (aws:PrincipalArn). ' +
      'TableKey lets everybody of this account use it through DynamoDB, SNS, SQS and Logs alone (kms:CallerAccount, kms:ViaService), as the keys that AWS ' +
      'manages do. The custody key has no such statement.',
  },
];

/**
 * cfn-lint rules that a resource disables in its Metadata, the only place where `sam validate`
 * reads them.
 */
export const lintIgnores: readonly Skip[] = [
  {
    check: 'W1031',
    resources: ['WatchRole'],
    reason: 'The ARNs of a vantage are empty at home, where nothing refers to them.',
  },
];
