import { maxHomeStackName } from '../../../cli/operations/nodes/sites.ts';
import { type Resolved, resolveTemplate, type Template } from '../../../local/template/index.ts';
import { execute } from '../asl/harness.ts';
import { stacksFor } from '../iam/other-stacks.ts';
import { type Finding, finding, treeAt } from './finding.ts';

/** Checks for things that pass every linter, but that AWS rejects or handles unexpectedly. */

/** The stack that each environment has deployed since the first release. */
const environments = { default: 'baton', dev: 'baton-dev', prod: 'baton' };

export const samconfigFindings = (text: string): Finding[] =>
  Object.entries(environments).flatMap(([name, stack]) => {
    const table = text.split(/^\[/m).find((part) => part.startsWith(`${name}.deploy.parameters]`));
    if (table === undefined) {
      return [finding('EnvironmentMissing', name, `sam deploy --config-env ${name} would fail`)];
    }
    const setting = (key: string): string =>
      new RegExp(`^${key} = "(.*)"$`, 'm').exec(table)?.[1] ?? '';
    const resets = name === 'default' ? /./ : /DryRun=true|ApprovalRequired/;
    const checks = [
      [setting('stack_name') !== stack, 'StackRenamed', `it must deploy ${stack}`],
      [setting('s3_prefix') !== stack, 'PrefixDiffers', `the deployer writes only below ${stack}`],
      [resets.test(setting('parameter_overrides')), 'ParameterReset', 'each deploy would reset it'],
    ] as const;
    return checks.flatMap(([wrong, code, message]) =>
      wrong ? [finding(code, name, message)] : [],
    );
  });

/** CloudFormation's random suffixes are one character longer than the local resolver's. */
const spareCharacters = 40;
const limits = [
  ['AWS::IAM::ManagedPolicy', 'PolicyDocument', 6_144 - spareCharacters],
  ['AWS::IAM::Role', 'Policies', 10_240 - spareCharacters],
  ['AWS::IAM::Role', 'AssumeRolePolicyDocument', 2_048],
  ['AWS::IAM::Role', 'RoleName', 64],
  ['AWS::Serverless::Function', 'FunctionName', 64],
  ['AWS::KMS::Key', 'KeyPolicy', 32_768 - spareCharacters],
] as const;

const findTooLong = ({ resources }: Resolved): Finding[] =>
  Object.entries(resources).flatMap(([id, { Type, Properties }]) =>
    limits.flatMap(([type, property, max]) => {
      const value = Properties[property] ?? '';
      const { length } = typeof value === 'string' ? value : JSON.stringify(value);
      return type === Type && length > max
        ? [finding('TooLong', id, `${property} has ${length} characters: at most ${max} fit`)]
        : [];
    }),
  );

/**
 * With this length, the name of the function RequestApproval reaches Lambda's limit of 64
 * characters.
 */
const maxStackName = 47;

/** The longest Region of each partition. */
const longRegions = ['ap-southeast-1', 'cn-northwest-1', 'us-gov-west-1'];

const checkLengths = (
  template: Template,
  region: string,
  keys: number,
  isAlone = false,
): Finding[] => {
  const site = { region, account: '123456789012' };
  const { partition } = resolveTemplate(template, { ...site, stack: 'b', parameters: {} });
  const key = `arn:${partition}:kms:${region}:${site.account}:key/00000000-0000-4000-8000-000000000000`;
  const options = {
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
    LegacyRequesterRights: 'true',
    SingleOperator: String(isAlone),
    CarryToKeyArn: key,
    NodeRolePrefix: 'n'.repeat(40),
    PermissionsBoundaryArn: `arn:${partition}:iam::${site.account}:policy/${'b'.repeat(128)}`,
    SigningKeyArns: Array<string>(keys).fill(key).join(),
  };
  const known = treeAt(template.tree, 'Parameters');
  const parameters = Object.fromEntries(Object.entries(options).filter(([name]) => name in known));
  const named = (length: number): Resolved =>
    resolveTemplate(template, { ...site, stack: 'b'.repeat(length), parameters });
  const home = named(maxStackName);
  const others =
    'FenceRoleArn' in home.outputs
      ? stacksFor(named(maxHomeStackName), 'hub-1', [{ ...site, id: 'mi-0b0b0000000000002' }])
      : [];
  return [home, ...others].flatMap(findTooLong);
};

/** Uses the longest names, and varies the number of signing keys. */
export const lengthFindings = (template: Template): Finding[] => [
  ...longRegions.flatMap((region) => checkLengths(template, region, 8)),
  ...longRegions.flatMap((region) => checkLengths(template, region, 8, true)),
  ...[0, 9, 11, 48].flatMap((keys) => checkLengths(template, 'ap-southeast-1', keys)),
];

/** By default Lambda keeps a late event for six hours and tries it three times. */
export const burstFindings = ({ tree }: Template): Finding[] =>
  ['WatchFunction', 'SurveyFunction']
    .filter((id) => {
      const config = treeAt(tree, 'Resources', id, 'Properties', 'EventInvokeConfig');
      return config['MaximumEventAgeInSeconds'] !== 60 || config['MaximumRetryAttempts'] !== 0;
    })
    .map((id) => finding('LateEvents', id, 'keep events for 60 s, without retries'));

/**
 * AWS gives an empty cause for a timeout, and plain text for Lambda.Unknown. The workflow must
 * still page an operator.
 */
export const causeFindings = async (): Promise<Finding[]> => {
  const found: Finding[] = [];
  for (const state of [
    'Assess',
    'RequestApproval',
    'TakeTerm',
    'Fence',
    'ReleaseKey',
    'Verify',
    'Settle',
  ]) {
    for (const cause of ['', 'Returned payload: {"errorMessage":"x"}', '{"errorMessage":"cut']) {
      const { states, result } = await execute({ [state]: [{ throws: 'Lambda.Unknown', cause }] });
      if (
        !states.includes('CallPerson') ||
        JSON.stringify(result).includes('QueryEvaluationError')
      ) {
        found.push(finding('NobodyCalled', state, `after the cause "${cause}"`));
      }
    }
  }
  return found;
};
