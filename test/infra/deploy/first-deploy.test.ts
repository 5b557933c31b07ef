import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { failoverName } from '../../../core/failover/execution-names.ts';
import { loadDeployment } from '../../../local/deployment.ts';
import { loadTemplate } from '../../../local/template/index.ts';
import { root } from '../../../adapters/os/installation.ts';
import { t, v } from '../../support/core.ts';
import { lengthFindings, samconfigFindings } from './first-deploy.ts';

test('every policy and name fits with a stack name of 47 characters, in every partition', () => {
  expect(lengthFindings(loadTemplate(join(root, 'template.yaml')))).toEqual([]);
});

const resolve = (parameters: Record<string, string> = {}) =>
  loadDeployment(join(root, 'template.yaml'), parameters).resolved;

test('the state machine does not log, because execution names contain dots', () => {
  expect(failoverName({ validator: v, term: t(1), episode: 'e' })).toContain('.');
  expect(resolve().resources['FailoverStateMachine']?.Properties['Logging']).toEqual({
    Level: 'OFF',
  });
});

test('the replicas of the table may use a multi-Region key', () => {
  const getKey = (region: string): string =>
    `arn:aws:kms:${region}:123456789012:key/mrk-${'0a'.repeat(16)}`;
  const { resources } = resolve({
    ReplicaRegion1: 'us-east-2',
    ReplicaKeyArn1: getKey('us-east-2'),
    ReplicaRegion2: 'us-west-2',
    ReplicaKeyArn2: getKey('us-west-2'),
  });
  expect(JSON.stringify(resources['LeaseTable'])).toContain(getKey('us-west-2'));
});

test('services encrypt only with TableKey, whose policy is tested against each of them', () => {
  const { resources, attribute } = resolve({ SlackEnabled: 'true', RelayEnabled: 'true' });
  const keys = [...JSON.stringify(resources).matchAll(/"Kms\w*Key(?:Id|Arn)":"(.*?)"/gi)];
  expect([...new Set(keys.map(([, key]) => key))]).toEqual([attribute('TableKey', 'Arn')]);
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
