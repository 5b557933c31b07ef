import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate } from '../../../local/template/index.ts';
import { root } from '../../../adapters/os/installation.ts';
import { lengthFindings, samconfigFindings } from './first-deploy.ts';

test('every policy and name fits with a stack name of 47 characters, in every partition', () => {
  expect(lengthFindings(loadTemplate(join(root, 'template.yaml')))).toEqual([]);
});

const samconfig = readFileSync(join(root, 'samconfig.toml'), 'utf8');

test('samconfig.toml has the environments of the first release, and none turns DryRun on', () => {
  expect(samconfigFindings(samconfig)).toEqual([]);
});

test.each([
  ['[prod.deploy', '[live.deploy', 'EnvironmentMissing prod'],
  ['stack_name = "baton-dev"', 'stack_name = "baton"', 'StackRenamed dev'],
  ['s3_prefix = "baton-dev"', '', 'PrefixDiffers dev'],
  ['DryRun=false', 'DryRun=true', 'ParameterReset prod'],
  ['LogRetentionDays=14', 'ApprovalRequired=true', 'ParameterReset dev'],
  ['tags = "project=baton"', 'parameter_overrides = "DryRun=false"', 'ParameterReset default'],
])('%s replaced by "%s" is detected', (before, after, expected) => {
  const findings = samconfigFindings(samconfig.replace(before, after));
  expect(findings.map(({ code, at }) => `${code} ${at}`)).toEqual([expected]);
});
