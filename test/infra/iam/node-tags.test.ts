import { describe, expect, test } from 'vitest';
import { loadTemplate } from '../../../cli/operations/nodes/ejected.ts';
import { root } from '../../../adapters/os/installation.ts';
import { maxValidatorsPerMachine } from '../../../core/guard/machine-limit.ts';
import { evaluateAccess, type AccessRequest } from './ask.ts';
import { signs } from './denied/gate.ts';
import { attributes, item, signingKeys, stacks, table } from './denied/names.ts';
import { resolveText } from './other-stacks.ts';

/** A role's tags name the validators of its machine. A missing tag gives access to nothing. */

type Tags = Readonly<Record<string, string>>;
type Call = Omit<AccessRequest, 'who'>;

const amber = 'i-0a11ce0000000001';
const birch = 'i-0b0b000000000002';
const nodeTag = { 'baton-node': amber };

const read = (key: string): Call => ({
  action: 'dynamodb:GetItem',
  resource: table,
  context: item(key),
});
const write = (action: string, key: string, attribute: string): Call => ({
  action: `dynamodb:${action}`,
  resource: table,
  context: attributes(key, attribute),
});

/** The calls that only this node of the validator may make. */
const listOwnCalls = (validator: string, node: string): Record<string, Call> => ({
  report: write('PutItem', `node#${validator}#${node}`, 'sequence'),
  client: write('PutItem', `node#${validator}#${node}#client`, 'client'),
  member: read(`member#${validator}#${node}`),
  admission: read(`member#${validator}#${node}#table`),
});

const listCalls = (validator: string): Record<string, Call> => ({
  ...listOwnCalls(validator, amber),
  lease: read(`lease#${validator}`),
  arbiter: read(`arbiter#${validator}`),
  claim: write('UpdateItem', `arbiter#${validator}`, 'claimed'),
  lane: write('UpdateItem', `arbiter#${validator}#avote`, 'claimed'),
  sign: {
    action: 'kms:Sign',
    resource: signingKeys[0] ?? '',
    context: signs({ 'aws:ResourceTag/baton-validator': validator }),
  },
});
const everyCall = Object.keys(listCalls(''));

const listAllowed = async (tags: Tags, calls: Record<string, Call>): Promise<string[]> => {
  const policy = 'NodePolicy+GateNodePolicy+SigningNodePolicy';
  const who = { policy, name: 'baton-node-amber', tags };
  const allowed: string[] = [];
  for (const [name, call] of Object.entries(calls)) {
    if ((await evaluateAccess(stacks.home, { who, ...call })).allowed) allowed.push(name);
  }
  return allowed;
};

/** The tags that the template `node` gives the role of a machine with hub-1 to hub-COUNT. */
const deployTags = (count: number): Tags => {
  const { resolved: home } = stacks.home;
  const { resources } = resolveText(loadTemplate(`${root}/infra`, 'node'), home, 'node', {
    NodeId: amber,
    NodeAccount: home.account,
    NodeRegion: home.region,
    Validators: Array.from({ length: count }, (_, index) => `hub-${index + 1}`).join(),
    PolicyArns: home.ref('NodePolicy'),
  });
  const tags = resources['NodeRole']?.Properties['Tags'] as { Key: string; Value: string }[];
  return Object.fromEntries(tags.map(({ Key, Value }) => [Key, Value]));
};

describe('the role of a full machine', () => {
  const tags = deployTags(maxValidatorsPerMachine);

  test.each(Array.from({ length: 16 }, (_, index) => `hub-${index + 1}`))(
    'serves %s',
    async (validator) => {
      expect(await listAllowed(tags, listCalls(validator))).toEqual(everyCall);
    },
  );

  test('serves no further validator, even with a tag for it', async () => {
    const more = { ...tags, 'baton-validator-17': 'hub-17' };
    expect(await listAllowed(more, listCalls('hub-17'))).toEqual([]);
    expect(() => deployTags(maxValidatorsPerMachine + 1)).toThrow('Validators');
  });

  test.each([birch, `${amber}0`, `${birch}#${amber}`])('cannot act as %s', async (node) => {
    expect(await listAllowed(tags, listOwnCalls('hub-16', node))).toEqual([]);
  });

  test("reads its own report, and no other node's", async () => {
    const calls = { own: read(`node#hub-16#${amber}`), other: read(`node#hub-16#${birch}`) };
    expect(await listAllowed(tags, calls)).toEqual(['own']);
  });
});

test('a role with four validators keeps the tags of earlier releases', () => {
  expect(deployTags(4)).toEqual({
    ...nodeTag,
    'baton-validator': 'hub-1',
    'baton-validator-2': 'hub-2',
    'baton-validator-3': 'hub-3',
    'baton-validator-4': 'hub-4',
  });
});

describe.each(['', '-2', '-4', '-16'])('with only the tag baton-validator%s', (suffix) => {
  const tag = { [`baton-validator${suffix}`]: 'hub-1' };

  test('a node serves that validator', async () => {
    expect(await listAllowed({ ...tag, ...nodeTag }, listCalls('hub-1'))).toEqual(everyCall);
  });

  test.each(['hub-2', 'hub-10', '', '!'])('the missing tags do not name "%s"', async (other) => {
    expect(await listAllowed({ ...tag, ...nodeTag }, listCalls(other))).toEqual([]);
  });

  test('a role without baton-node serves nothing', async () => {
    expect(await listAllowed(tag, listCalls('hub-1'))).toEqual([]);
    expect(await listAllowed(tag, listOwnCalls('hub-1', ''))).toEqual([]);
  });
});

test.each(['hub-1', '', '!'])('a node without validators does not serve "%s"', async (other) => {
  expect(await listAllowed(nodeTag, listCalls(other))).toEqual([]);
});
