import { expect, test } from 'vitest';
import { parseDeployTarget, replaceOverride } from './samconfig.ts';

const target = { stack: 'ours', region: 'eu-west-1' };

test.each([
  [
    'the global table',
    '[default.global.parameters]\nregion = "eu-west-1"\n[default.deploy.parameters]\nstack_name = "ours"',
  ],
  [
    'the command’s table before the global one',
    '[default.deploy.parameters]\nregion = "eu-west-1"\n[default.global.parameters]\nregion = "us-east-1"\nstack_name = "ours"',
  ],
  [
    'Windows line ends, single quotes and comments',
    "[ default.deploy.parameters ] # ours\r\n# region = 'us-east-1'\r\n  region='eu-west-1' # far\r\n\"stack_name\" = 'ours'\r\n",
  ],
  [
    'dotted keys',
    '[default]\ndeploy.parameters.region = "eu-west-1"\ndeploy.parameters.stack_name = "ours"',
  ],
  [
    'a file with long values and other environments',
    `[default.deploy.parameters]
parameter_overrides = [
    "DryRun=false",
]
region = "eu-west-1"
stack_name = "ours"
tags = """
region = "ap-south-1"
"""
[dev.deploy.parameters]
region = "us-east-1"`,
  ],
])('reads %s', (_, text) => {
  expect(parseDeployTarget(text)).toEqual(target);
});

test('a file that is not TOML names nothing', () => {
  expect(parseDeployTarget('mine')).toEqual({});
});

test.each([
  String.raw`parameter_overrides = "Monitoring=\"full\" DryRun=\"VALUE\" SingleOperator=\"true\""`,
  'parameter_overrides = "DryRun=VALUE"',
  'parameter_overrides = [\n  "NoDryRun=true",\n  "DryRun=VALUE",\n]',
  'parameter_overrides = "ParameterKey=DryRun,ParameterValue=VALUE"',
  '# DryRun=true is the default.\r\nparameter_overrides = "DryRun=VALUE"\r',
  'parameter_overrides = "Monitoring=full"',
])('only the default environment gets a new value in %s', (line) => {
  const other = '[dev.deploy.parameters]\nparameter_overrides = "DryRun=true"\n';
  const toFile = (value: string): string =>
    `${other}[default.deploy.parameters]\n\n${line.replace('VALUE', value)}\n${other}`;
  expect(replaceOverride(toFile('true'), 'DryRun', 'false')).toBe(toFile('false'));
});
