import { listPrintedKinds } from './printed.ts';

/** Accounts for each kind of advice that the product can print. */

/** The random runs follow these. */
export const followedKinds: readonly string[] = [
  ...['aws ec2 start-instances', 'baton adopt-table', 'baton adopt-table --without'],
  ...['baton alert-test', 'baton alert-test --ack', 'baton apply', 'baton apply --prepare'],
  ...['baton approve', 'baton attest', 'baton breaker', 'baton breaker --clear'],
  ...['baton breaker --trip', 'baton doctor', 'baton doctor --vault', 'baton drain'],
  ...['baton drain --undo', 'baton explain', 'baton export-state', 'baton export-state --key'],
  ...['baton failover', 'baton fence-test', 'baton fence-test --cut-power', 'baton gate add'],
  ...['baton gate close', 'baton gate remove', 'baton gate show', 'baton lower-floor'],
  ...['baton node add', 'baton node remove', 'baton node remove --gone', 'baton pause'],
  ...['baton plan', 'baton readmit', 'baton recover', 'baton resume', 'baton retire'],
  ...['baton retire --attest --stop', 'baton retire --stop', 'baton seal', 'baton seal --add'],
  ...['baton status', 'baton switchover', 'baton switchover --in-place', 'baton undo'],
  ...['baton upgrade', 'journalctl', 'systemctl restart amazon-ssm-agent'],
  ...['systemctl restart baton-guard', 'systemctl start UNIT', 'systemctl start baton-guard'],
  ...['systemctl unmask UNIT', 'systemctl unmask baton-guard'],
];

/** The test that runs each of these instead. Without its ending, CI does not count it as an input. */
export const directedRuns: Readonly<Record<string, string>> = {
  'baton bundle': 'test/integration/cli/bundle.test',
  'baton cancel': 'test/integration/cli/drain.test',
  'baton deny': 'test/integration/cli/approve.test',
  'baton deny --attestation': 'test/integration/cli/approve.test',
  'baton doctor --self-test': 'test/integration/self-test/planted-faults.slow.test',
  'baton drill': 'test/integration/cli/drill-real.slow.test',
  'baton drill --real': 'test/integration/cli/drill-real.slow.test',
  'baton eject': 'test/integration/cli/eject.test',
  'baton eject --force': 'test/integration/cli/eject.test',
  'baton export-key': 'test/integration/cli/export-key.test',
  'baton history': 'test/integration/cli/history.test',
  'baton import-key': 'test/integration/cli/export-key.test',
  'baton init': 'test/integration/cli/init.test',
  'baton init --add': 'test/integration/cli/init.test',
  'baton local': 'test/repo/docs/run.slow.test',
  'baton lock-secrets': 'test/integration/cli/lock-secrets.test',
  'baton protect': 'test/integration/cli/protect.test',
  'baton resume --watch': 'test/integration/cli/pause-watch.test',
  'baton seal --replace': 'test/integration/cli/apply.test',
  'baton switchover --preferred': 'test/integration/cli/preferred.test',
  'baton upgrade --canary': 'test/system/rig/lifecycle.rig.test',
  'baton verify-bundle': 'test/integration/cli/bundle.test',
  'baton watch': 'test/integration/cli/watch.test',
  'systemctl daemon-reload UNIT': 'test/system/rig/containers.rig.test',
  'systemctl restart UNIT': 'test/safety/sim/drivers/old-files/advice',
};

/** Why nothing runs these. */
export const reasons: Readonly<Record<string, readonly string[]>> = {
  'It only reads from AWS, whose command line the simulator lacks.': [
    ...['aws cloudformation describe-stack-events', 'aws cloudformation detect-stack-drift'],
    ...['aws cloudwatch describe-alarm-history', 'aws configure export-credentials'],
    ...[
      'aws lambda get-account-settings',
      'aws lambda get-function',
      'aws sts get-caller-identity',
    ],
    ...['aws ssm describe-instance-information', 'aws ssm get-command-invocation'],
  ],
  'It changes a setting of the account or the stack, and reaches no guard, lease or client.': [
    ...['aws cloudwatch enable-alarm-actions', 'aws ec2 create-tags', 'aws iam add-user-to-group'],
    ...['aws ec2 modify-instance-attribute', 'aws kms cancel-key-deletion', 'aws kms enable-key'],
    ...['aws kms put-key-policy', 'aws service-quotas request-service-quota-increase'],
    ...['aws ssm put-parameter', 'sam deploy'],
  ],
  "It updates the SSM agent with Amazon's document, which no fake has.": ['aws ssm send-command'],
  "It is a line of the script that registers a machine, and stops only Amazon's agent.": [
    'systemctl stop UNIT',
  ],
  'The simulated attester switches the machine off through its hosting instead.': [
    'aws ec2 stop-instances',
  ],
};

const explain = (kind: string): string => {
  const [reason] = Object.entries(reasons).find(([, kinds]) => kinds.includes(kind)) ?? [];
  const test = directedRuns[kind];
  return reason ?? (test ? `${test}.ts runs it.` : 'More seeds follow it.');
};

/** One line for each kind of advice that none of these runs has followed. */
export const reportUnfollowed = (followed: ReadonlySet<string>): string[] =>
  listPrintedKinds()
    .filter((kind) => !followed.has(kind))
    .map((kind) => `Not followed: ${kind}. ${explain(kind)}`);
