import { templateIn } from '../../cli/nodes/ejected.ts';
import { type Resolved, resolveTemplate, type Template } from '../../local/template/index.ts';
import { root } from '../../runtime/installation.ts';
import { execute } from '../asl/bench.ts';
import { stacksFor } from '../iam/other-stacks.ts';
import { type Finding, finding, treeAt } from './finding.ts';

/** What AWS refuses or does otherwise, though every linter is content. */

export const smallTemplates = ['reach', 'machines', 'node'] as const;

export const samconfigFindings = (text: string): Finding[] => [
  ...[...text.matchAll(/^\[(?!default\.)(\w+)/gm)].map(([, name = '']) =>
    finding('SecondEnvironment', name, 'it would have no Region, and tags of its own'),
  ),
  ...(/^\s*parameter_overrides/m.test(text)
    ? [finding('ParameterOverridden', 'samconfig.toml', 'a plain sam deploy would set it back')]
    : []),
];

/** CloudFormation's random endings are a character longer than ours. */
const spare = 40;
const limits = [
  ['AWS::IAM::ManagedPolicy', 'PolicyDocument', 6_144 - spare],
  ['AWS::IAM::Role', 'Policies', 10_240 - spare],
  ['AWS::IAM::Role', 'AssumeRolePolicyDocument', 2_048],
  ['AWS::IAM::Role', 'RoleName', 64],
  ['AWS::KMS::Key', 'KeyPolicy', 32_768 - spare],
] as const;

const tooLongIn = ({ resources }: Resolved): Finding[] =>
  Object.entries(resources).flatMap(([id, { Type, Properties }]) =>
    limits.flatMap(([type, property, most]) => {
      const { length } = JSON.stringify(Properties[property] ?? '');
      return type === Type && length > most
        ? [finding('TooLong', id, `${property} has ${length} characters: at most ${most} fit`)]
        : [];
    }),
  );

/** With a long name in a long Region, and few to many signing keys. */
export const lengthFindings = (template: Template): Finding[] => {
  const site = { region: 'ap-southeast-1', account: '123456789012' };
  const key = `arn:aws:kms:${site.region}:${site.account}:key/00000000-0000-4000-8000-000000000000`;
  const options = {
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
    PermissionsBoundaryArn: `arn:aws:iam::${site.account}:policy/boundary`,
  };
  return [0, 8, 9, 11, 48].flatMap((keys) => {
    const home = resolveTemplate(template, {
      ...site,
      stack: 'b'.repeat(24),
      parameters: { ...options, SigningKeyArns: Array<string>(keys).fill(key).join() },
    });
    const others =
      'FenceRoleArn' in home.outputs
        ? stacksFor(home, 'hub-1', [{ ...site, id: 'mi-0b0b0000000000002' }])
        : [];
    return [home, ...others].flatMap(tooLongIn);
  });
};

export const bodyFindings = (): Finding[] =>
  smallTemplates
    .filter(
      (name) =>
        Buffer.byteLength(templateIn(root, name)) > 51_200 ||
        /[^\n -~]/.test(templateIn(root, name)),
    )
    .map((name) =>
      finding(
        'TemplateBody',
        name,
        'CreateStack takes 51,200 bytes, and keeps only ASCII as it is',
      ),
    );

/** Lambda would keep a late event for six hours, and try it three times. */
export const burstFindings = ({ tree }: Template): Finding[] =>
  ['WatchFunction', 'SurveyFunction']
    .filter((id) => {
      const config = treeAt(tree, 'Resources', id, 'Properties', 'EventInvokeConfig');
      return config['MaximumEventAgeInSeconds'] !== 60 || config['MaximumRetryAttempts'] !== 0;
    })
    .map((id) => finding('LateEvents', id, 'keep events for 60 s, without retries'));

/**
 * AWS gives an empty cause for a time-out, and prose for Lambda.Unknown. A person must be called
 * all the same.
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
