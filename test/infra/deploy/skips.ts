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
      "Reserved concurrency comes out of the account's limit, and new accounts have too little to reserve. A failover runs one step at a " +
      'time, the schedules make one call a minute and seven short ones every five, and the endpoint is throttled. FunctionThrottled reports a shortage.',
  },
  {
    check: 'CKV_AWS_116',
    resources: functions,
    reason:
      'The workflow and the endpoint invoke their functions synchronously. Schedules and the alarm rule send undelivered events to DeadLetterQueue through ' +
      'their own configuration. A failed watch or survey is obsolete a minute later. A failed start-on-alarm or drill is retried twice by ' +
      'Lambda, and then also goes to DeadLetterQueue. FunctionFailing reports persistent errors. A warm-up never fails, and a lost one is harmless.',
  },
  {
    check: 'CKV_AWS_117',
    resources: functions,
    reason:
      "They call AWS and the vantages' public RPC endpoints. In a VPC they would need a NAT gateway, which is one more thing that can fail while a validator " +
      'is down, and they serve no client inside a VPC. VantageSubnetIds puts those that probe into one.',
  },
  {
    check: 'CKV_AWS_173',
    resources: functions,
    reason:
      'The environment contains names and flags but no secret, and Lambda encrypts it with its own key. The rule SecretInline checks for secrets.',
  },
  ...['CKV_AWS_18', 'CKV_AWS_21'].map((check) => ({
    check,
    resources: ['InstallBucket'],
    reason:
      'It contains no secret, and files expire after a week. A file is named after its checksum, which the node verifies, so it needs no versions.',
  })),
  {
    check: 'CKV_AWS_111',
    resources: ['DeployerServicesPolicy'],
    reason:
      "CloudWatch allows PutCompositeAlarm only on *. Every other write in this policy is limited to the stack's names.",
  },
  {
    check: 'CKV_AWS_33',
    resources: ['TableKey', 'SecretsKey'],
    reason:
      'SecretsKey names the roles in a condition (aws:PrincipalArn). ' +
      'TableKey lets any principal of this account use it, but only through DynamoDB, SNS, SQS and Logs (kms:CallerAccount, kms:ViaService), as AWS ' +
      'managed keys do. The custody key has no such statement.',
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
    reason: 'The Home… ARNs are empty in the home stack, which does not use them.',
  },
  {
    check: 'W1032',
    resources: ['WatchRole'],
    reason: 'The ARN of the executions is derived from HomeStateMachineArn, which is empty there.',
  },
];
