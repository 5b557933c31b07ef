import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate } from '../../../local/template/index.ts';
import { deployments, resolved } from './deployments.ts';
import { treeAt } from './finding.ts';

const template = loadTemplate(join(import.meta.dirname, '..', '..', '..', 'template.yaml'));
const named = (name: string) => {
  const found = deployments.find((deployment) => deployment.name === name);
  if (!found) throw new Error(`there is no deployment ${name}`);
  return found;
};
const [home, vantage] = [named('home'), named('vantage')];
const resolve = (deployment: typeof home, parameters: Readonly<Record<string, string>> = {}) =>
  resolved(template, { ...deployment, parameters: { ...deployment.parameters, ...parameters } });

test("only the functions that call power switches join the operator's network, and their code gets no network permissions", () => {
  const network = {
    PowerSubnetIds: 'subnet-0123456789abcdef0,subnet-0123456789abcdef1',
    PowerSecurityGroupIds: 'sg-0123456789abcdef0',
  };
  const inNetwork = (resolved: ReturnType<typeof resolve>): string[] =>
    Object.entries(resolved.resources).flatMap(([id, { Properties }]) =>
      Properties?.['VpcConfig'] === undefined ? [] : [id],
    );
  const roles = (resolved: ReturnType<typeof resolve>): string[] =>
    Object.entries(resolved.resources).flatMap(([id, { Properties }]) =>
      JSON.stringify(Properties).includes('CreateNetworkInterface') ? [id] : [],
    );
  expect([inNetwork(resolve(home)), roles(resolve(home))]).toEqual([[], []]);
  expect([inNetwork(resolve(vantage, network)), roles(resolve(vantage, network))]).toEqual([
    [],
    [],
  ]);
  const made = resolve(home, network);
  expect([inNetwork(made), roles(made)]).toEqual([
    ['FenceFunction', 'RejoinFunction', 'FenceTestFunction'],
    ['FenceRole', 'RejoinRole', 'FenceTestRole'],
  ]);
  expect(treeAt(made.resources, 'FenceFunction', 'Properties', 'VpcConfig')).toEqual({
    SubnetIds: ['subnet-0123456789abcdef0', 'subnet-0123456789abcdef1'],
    SecurityGroupIds: ['sg-0123456789abcdef0'],
  });
  for (const [role, name] of [
    ['FenceRole', 'fence'],
    ['RejoinRole', 'rejoin'],
    ['FenceTestRole', 'fence-test'],
  ] as const) {
    expect(JSON.stringify(made.resources[role])).toMatch(
      new RegExp(`"Effect":"Deny".*function:baton-${name}"`),
    );
  }
});

test('every function that probes joins the network of the vantages and may read their secrets, and no other does', () => {
  const network = {
    VantageSubnetIds: 'subnet-0123456789abcdef0',
    VantageSecurityGroupIds: 'sg-0123456789abcdef0',
  };
  const listWith = (stack: ReturnType<typeof resolve>, suffix: string, text: string): string[] =>
    Object.entries(stack.resources)
      .filter(([id, resource]) => id.endsWith(suffix) && JSON.stringify(resource).includes(text))
      .map(([id]) => id.slice(0, -suffix.length))
      .sort();
  const root = join(import.meta.dirname, '..', '..', '..', 'functions');
  const probing = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .filter((file) => /chains: make\./.test(readFileSync(join(root, file), 'utf8')))
    .map((file) =>
      basename(file, '.ts').replaceAll(/(?:^|-)(.)/g, (_, c: string) => c.toUpperCase()),
    )
    .sort();
  expect(probing).toContain('Watch');
  const made = resolve(home, { ...network, SlackEnabled: 'true' });
  expect(listWith(made, 'Function', 'VpcConfig')).toEqual(probing);
  expect(listWith(made, 'Role', 'CreateNetworkInterface')).toEqual(probing);
  expect(listWith(made, 'Role', 'parameter/baton/vantage/*')).toEqual(probing);
  for (const id of probing) {
    expect(JSON.stringify(made.resources['SecretsKey'])).toContain(
      made.attribute(`${id}Role`, 'Arn'),
    );
  }
  expect(listWith(resolve(vantage, network), 'Function', 'VpcConfig')).toEqual(['Watch']);
});

test('every function in a VPC is invoked at least daily', () => {
  const made = resolve(home, {
    SlackEnabled: 'true',
    PowerSubnetIds: 'subnet-0123456789abcdef0',
    PowerSecurityGroupIds: 'sg-0123456789abcdef0',
    VantageSubnetIds: 'subnet-0123456789abcdef0',
    VantageSecurityGroupIds: 'sg-0123456789abcdef0',
  });
  const resources = Object.entries(made.resources);
  const invoked = resources
    .filter(([, { Properties }]) =>
      /minute|\(22 hours|\(1 day/.test(String(Properties['ScheduleExpression'])),
    )
    .map(([, { Properties }]) => String(treeAt(Properties, 'Target')['Arn']).replace(/:warm$/, ''));
  const inNetwork = resources
    .filter(([, { Properties }]) => Properties['VpcConfig'] !== undefined)
    .map(([id]) => made.attribute(id, 'Arn'));
  expect(inNetwork).not.toEqual([]);
  expect(inNetwork.filter((arn) => !invoked.includes(arn))).toEqual([]);
});
