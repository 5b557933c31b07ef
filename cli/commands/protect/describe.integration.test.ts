import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { hasId } from '../../../core/config/draft.ts';
import type { NamedSite } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import type { StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import {
  cometbftFiles,
  discoverFakeNode,
  ec2Files,
  type FakeNode,
} from '../../../test/support/cli/fake-nodes.ts';
import { fakeLookup, hubChain, scriptedTerminal } from '../../../test/support/cli/init.ts';
import { hubKey, makeKeyFromSeed } from '../../../test/support/core.ts';
import { toAddress, toSolanaFile } from '../../../test/support/key-holder.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import type { Context } from '../../operations/context.ts';
import { activeActiveTradeOff } from '../../operations/draft/custody.ts';
import { guardFilePath } from '../../operations/draft/next-steps.ts';
import { readGuardFile } from '../../operations/nodes/guard-file.ts';
import { openSshHost } from '../../operations/ssh/host.ts';
import { readAnswers } from './answers.ts';
import { describeNodes, isDescribed } from './describe.ts';
import type { InspectableHost } from './describe-survey.ts';
import { Hosts } from './hosts.ts';

const validator = validatorId.parse('hub-1');
const home = { region: 'us-east-1', account: '123456789012' };
const ids = { amber: 'i-0a11ce0000000001', birch: 'i-0b12c40000000002' };
const { chainId } = hubChain;
const hub = { kind: 'cometbft', chainId, publicKey: hubChain.members[0]?.publicKey };
const ethereum = {
  kind: 'ethereum',
  mode: 'signer',
  publicKeys: [`0x${'a'.repeat(96)}`],
  genesisValidatorsRoot: `0x${'b'.repeat(64)}`,
};
const hash = `0x${'1'.repeat(64)}`;
const polkadot = { kind: 'polkadot', mode: 'insert-key', genesisHash: hash, stash: hash };
const east = { name: 'east', url: 'https://east.example' };
const west = { name: 'west', url: 'https://west.example' };

const gaiad = { start: '/bin/gaiad start', user: 'gaia', running: true } as const;
const gaiaFiles = (port: number): FakeNode['files'] =>
  cometbftFiles('/home/gaia/.gaia', port, chainId);
const amber = {
  units: { 'gaiad.service': gaiad },
  files: { ...ec2Files(ids.amber, home.region, home.account), ...gaiaFiles(26657) },
};
const birch = {
  units: { 'hub.service': gaiad },
  files: { ...ec2Files(ids.birch, 'eu-west-1', home.account), ...gaiaFiles(14957) },
};
const server = { units: { 'gaiad.service': gaiad }, files: gaiaFiles(26657) ?? {} };
const twoUnits = { ...birch, units: { ...birch.units, 'old.service': gaiad } };
const both = { nodes: [{ name: 'amber' }, { name: 'birch' }] };

let reachable: Readonly<Record<string, FakeNode & Partial<Pick<StopLoss, 'disks'>>>> = {};
const installFakeNodes = (nodes: typeof reachable): void => {
  reachable = nodes;
};

let file = '';
const watch = (entry: object = {}): void => {
  const validators = [{ id: validator, chain: hub, vantages: [east, west], ...entry }];
  writeFileSync(file, `# Our fleet\n${stringify({ version: 1, validators })}`);
};
beforeEach(() => {
  file = join(tempDirForTest('describe-'), 'validators.yaml');
  watch();
});

const readConfig = (): ValidatorConfig =>
  parseDraftText(readFileSync(file, 'utf8'), file).validators[0] as ValidatorConfig;

/** As `baton node add` reads them, which refuses every placeholder. */
const readGuards = (): unknown[] => {
  const config = readConfig();
  return config.nodes.map((node) => readGuardFile(file, { config, node }));
};

const writeAnswers = (answers: object): string => {
  const path = join(dirname(file), 'answers.json');
  writeFileSync(path, JSON.stringify(answers, null, 2));
  return path;
};

/**
 * @param input the lines to type, the answers, or null for no terminal.
 * @param destinations as --ssh gives them.
 */
const run = async (
  input: readonly string[] | object | null,
  destinations: Record<string, string> = {},
) => {
  const { terminal, questions, remaining } = scriptedTerminal(Array.isArray(input) ? input : []);
  const transcript: string[] = [];
  const connections: string[] = [];
  const context = {
    table: { table: 'leases', client: { config: { region: async () => home.region } } },
    keys: { keyId: 'custody-key' },
    stackReader: {
      stack: 'prod',
      at: ({ region = home.region, account = home.account }: NamedSite) =>
        region === home.region && account === home.account ? undefined : {},
    },
    output: { progress: (line: string) => transcript.push(line) },
    ask: async (question: string) => {
      if (input === null) return null;
      const line = await terminal.ask(question);
      transcript.push(`${question} ${line}`.trimEnd());
      return line;
    },
  } as unknown as Context;
  const answers =
    input === null || Array.isArray(input) ? undefined : readAnswers(writeAnswers(input));
  const answered = (answers?.nodes ?? []).map(({ name, ssh = name }): [string, string] => [
    name,
    ssh,
  ]);
  const discoverAt = (destination: string): InspectableHost => ({
    discover: async (chain) => {
      connections.push(destination);
      const node = reachable[destination];
      if (node) {
        const found = await discoverFakeNode(node, chain);
        const stopLoss = { instanceType: '', disks: node.disks ?? 'none', losesAddress: false };
        return { ...found, ...(found.id?.startsWith('i-') && { stopLoss }) };
      }
      throw new BatonError('SetupFailed', `${destination} is unreachable`, { fix: 'Check SSH.' });
    },
  });
  const hosts = new Hosts(openSshHost, [...answered, ...Object.entries(destinations)]);
  await describeNodes(context, {
    validator,
    file,
    answers,
    lookup: fakeLookup,
    review: async () => undefined,
    openHost: (node, destination) => discoverAt(hosts.open(node, destination).destination),
  });
  expect(remaining).toEqual([]);
  expect(await isDescribed(file, validator)).toBe(true);
  const text = transcript.join('\n').replaceAll(`${dirname(file)}/`, '');
  return { questions, connections, text };
};

describe('at a terminal', () => {
  test('asks only for what the nodes cannot show', async () => {
    installFakeNodes({ amber, birch });
    watch({ vantages: [east] });
    const { text } = await run([west.url, 'amber birch', '', 'one']);
    expect(text).toMatchSnapshot();
    const { holder, nodes, policy } = readConfig();
    expect(holder).toBe('amber');
    expect(nodes.map(({ id, region, account, power }) => [id, region, account, power])).toEqual([
      [ids.amber, undefined, undefined, true],
      [ids.birch, 'eu-west-1', undefined, true],
    ]);
    expect(policy.approvers).toEqual(['role/prod-operator', 'permission-set/prod-operator']);
    const stack = { region: home.region, table: 'leases', keyId: 'custody-key' };
    expect(readGuards()).toMatchObject([
      { ...stack, unit: 'gaiad.service', chain: { rpc: 'http://127.0.0.1:26657' } },
      {
        ...stack,
        unit: 'hub.service',
        chain: { rpc: 'http://127.0.0.1:14957', socket: 'unix:///run/hub/privval.sock' },
      },
    ]);
    expect(readFileSync(file, 'utf8')).toContain('# Our fleet');
  });

  test('asks for a destination, and then the ordinary questions, where SSH fails', async () => {
    installFakeNodes({ 'ops@server': server });
    const machines = ['amber birch', 'ops@server', '', '', ids.birch, '', ''];
    const { text } = await run([...machines, '', 'two', 'y', '', '', '4000']);
    expect(text).toMatchSnapshot();
    const { nodes, policy } = readConfig();
    expect(nodes.map(hasId)).toEqual([false, true]);
    expect(policy.approvers).toEqual(['role/prod-approver', 'permission-set/prod-approver']);
    expect(policy.evidence).toContain('attested');
    expect(readGuards()[1]).toMatchObject({
      unit: 'gaiad.service',
      chain: { rpc: 'http://127.0.0.1:4000' },
    });
  });

  test('asks which of two units it is, and connects once despite going back', async () => {
    installFakeNodes({ amber, birch: twoUnits });
    const { connections } = await run(['amber birch', '', 'one', '<', 'two', 'hub']);
    expect(connections).toEqual(['amber', 'birch']);
    expect(readConfig().policy.approvers).toEqual([
      'role/prod-approver',
      'permission-set/prod-approver',
    ]);
    expect(readGuards()[1]).toMatchObject({
      unit: 'hub.service',
      chain: { rpc: 'http://127.0.0.1:14957' },
    });
  });

  test('asks for the unit beside one that it cannot read, and for what a container hides', async () => {
    const units = {
      'hub.service': { start: '/bin/docker run -v /home/gaia:/h img start --home /h/.gaia' },
      'other.service': { start: '/bin/docker compose up', running: true },
    } as const;
    const image = JSON.stringify([{ Config: { Entrypoint: ['gaiad'] } }]);
    const runtime = (command: string) => (command.endsWith('inspect img') ? image : undefined);
    installFakeNodes({ amber: { ...amber, units, runtime } });
    const { text } = await run(['amber', 'one', 'hub', '/run/signer/hub.sock', '4000']);
    expect(text).toMatchSnapshot();
    expect(readGuards()).toMatchObject([
      { chain: { rpc: 'http://127.0.0.1:4000', socket: 'unix:///run/signer/hub.sock' } },
    ]);
  });

  test("takes the beacon API from each Ethereum client, and the fee recipients from the holder's", async () => {
    const [own, customer, wrong] = ['a1', 'b2', 'c3'].map((byte) => `0x${byte.repeat(20)}`);
    const keys = ['a', '9'].map((digit) => `0x${digit.repeat(96)}`);
    const toUnits = (recipient = '') => ({
      'vc.service': {
        start: `/bin/nimbus_validator_client --data-dir=/vc --suggested-fee-recipient=${recipient}`,
      },
    });
    const crypto = { kdf: {}, checksum: {}, cipher: {} };
    const keystores = keys.map((key): [string, string] => [
      `/vc/validators/${key}/keystore.json`,
      JSON.stringify({ crypto, pubkey: key.slice(2), version: 4 }),
    ]);
    const files = {
      ...amber.files,
      ...Object.fromEntries(keystores),
      [`/vc/validators/${keys[1]}/suggested_fee_recipient.hex`]: `${customer}\n`,
    };
    installFakeNodes({
      amber: { units: toUnits(own), files },
      birch: { ...birch, units: toUnits(wrong) },
    });
    watch({ chain: { ...ethereum, publicKeys: keys } });
    await run(['amber birch', '', 'one']);
    const feeRecipients = expect.toSatisfy(
      (list: string[]) => String(list.toSorted()) === `${own},${customer}`,
    ) as unknown;
    const guard = { unit: 'vc.service', chain: { beacon: 'http://127.0.0.1:5052', feeRecipients } };
    expect(readGuards()).toMatchObject([guard, guard]);
  });

  test('asks once for the keys that all nodes share', async () => {
    const units = { 'dot.service': { start: '/bin/polkadot --validator --rpc-port 9955' } };
    installFakeNodes({ amber: { ...amber, units }, birch: { ...birch, units } });
    watch({ chain: polkadot });
    const sessionKeys = `0x${'2'.repeat(64)}${'3'.repeat(64)}`;
    await run(['amber birch', 'one', sessionKeys, '']);
    const guard = { chain: { sessionKeys, rpc: 'http://127.0.0.1:9955' } };
    expect(readGuards()).toMatchObject([guard, guard]);
  });
});

describe('custody gate', () => {
  const recipient = `0x${'a1'.repeat(20)}`;
  const nimbus = {
    'vc.service': {
      start: `/bin/nimbus_validator_client --data-dir=/vc --suggested-fee-recipient=${recipient}`,
    },
  };
  const chains = [
    ['cometbft', hub, amber.units, []],
    ['ethereum', ethereum, nimbus, [recipient]],
  ] as const;

  describe.each(chains)('on %s', (_, chain, units, ofGuards) => {
    beforeEach(() => {
      // Without a power switch, a lease would need a question about attestation.
      installFakeNodes({ amber: { ...amber, units }, birch: { ...birch, units, disks: 'erased' } });
      watch({ chain });
    });

    test.each([
      ['at a terminal', ['amber birch', '', 'gate', 'one', ...ofGuards]],
      ['with answers', { ...both, custody: 'gate' }],
    ])('is chosen %s', async (_source, input) => {
      const { text } = await run(input);
      expect(text.includes(activeActiveTradeOff)).toBe(Array.isArray(input));
      const { custody, policy } = readConfig();
      expect([custody, policy.onControlPlaneLoss]).toEqual(['gate', 'stop']);
      const guard = { custody: 'gate', onControlPlaneLoss: 'stop' };
      expect(readGuards()).toMatchObject([guard, guard]);
    });

    test('is not the default', async () => {
      await run(both);
      expect(readConfig().custody).toBe('release');
    });
  });

  test.each([
    ['custody', { chain: polkadot }, both],
    ['custody', { chain: ethereum }, { ...both, mode: 'keymanager' }],
    ['nodes', {}, { nodes: [{ name: 'amber' }] }],
  ])('is refused at %s for %j, and nothing is written', async (field, entry, answers) => {
    installFakeNodes({ amber, birch });
    watch(entry);
    const before = readFileSync(file, 'utf8');
    await expect(run({ ...answers, custody: 'gate' })).rejects.toMatchObject({
      field: expect.stringContaining(field) as string,
    });
    expect(readFileSync(file, 'utf8')).toBe(before);
  });
});

describe.each([
  ['at a terminal', ['amber birch', '', 'one'], ['amber birch', 'one']],
  ['with answers', both, both],
])('%s, the keys on the machines decide', (_, input, withoutCustody) => {
  test.each([
    [true, 'birch'],
    [undefined, 'amber'],
  ] as const)('the holder, if their client runs: %s', async (running, holder) => {
    const files = {
      ...birch.files,
      '/home/gaia/.gaia/config/priv_validator_key.json': hubKey.file,
    };
    installFakeNodes({ amber, birch: { units: { 'hub.service': { ...gaiad, running } }, files } });
    watch({ chain: { ...hub, publicKey: hubKey.publicKey } });
    await run(input);
    expect(readConfig().holder).toBe(holder);
  });

  test('the holder of an identity that was swapped in, and what its script launches', async () => {
    const [staked, ...spares] = [1, 2, 3].map((fill) => makeKeyFromSeed(Buffer.alloc(32, fill)));
    const toNode = async (base: FakeNode, spare = hubKey, runsAs = spare): Promise<FakeNode> => {
      const reply = { jsonrpc: '2.0', id: 'baton', result: { identity: toAddress(runsAs) } };
      const server = createServer((_, response) => response.end(JSON.stringify(reply)));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close());
      const { port } = server.address() as AddressInfo;
      const command = `/bin/agave-validator --identity /sol/spare.json --ledger /l --rpc-port ${port}`;
      const files = {
        ...base.files,
        '/sol/spare.json': toSolanaFile(spare),
        '/sol/staked.json': toSolanaFile(staked ?? hubKey),
        '/sol/start.sh': `#!/bin/bash\nif [[ -d /l ]]; then echo found; fi\nexec ${command}\n`,
      };
      return { units: { 'sol.service': { start: '/sol/start.sh', running: [command] } }, files };
    };
    installFakeNodes({
      amber: await toNode(amber, spares[0]),
      birch: await toNode(birch, spares[1], staked),
    });
    const identity = toAddress(staked ?? hubKey);
    watch({
      chain: {
        kind: 'solana',
        identity,
        voteAccount: toAddress(hubKey),
        genesisHash: toAddress(hubKey),
      },
    });
    await run(withoutCustody);
    expect(readConfig().holder).toBe('birch');
    expect(readGuards()).toMatchObject([{ launches: 'processes' }, { launches: 'processes' }]);
  });

  test('the unit and the list of keys', async () => {
    const toUnit = (folder: string) => ({
      start: `/bin/teku vc --data-path=${folder} --validator-keys=${folder}/keys:${folder}/passwords --validators-proposer-default-fee-recipient=0x${'ab'.repeat(20)}`,
      running: true as const,
    });
    const toKeystore = (digit: string) =>
      JSON.stringify({
        crypto: { kdf: {}, checksum: {}, cipher: {} },
        pubkey: digit.repeat(96),
        version: 4,
      });
    const files = {
      ...amber.files,
      '/other/keys/1.json': toKeystore('8'),
      '/vc/keys/1.json': toKeystore('a'),
      '/vc/keys/2.json': toKeystore('9'),
    };
    const units = { 'vc.service': toUnit('/vc') };
    installFakeNodes({
      amber: { units: { 'other.service': toUnit('/other'), ...units }, files },
      birch: { ...birch, units },
    });
    watch({ chain: ethereum });
    await run(input);
    const chain = { publicKeys: [...ethereum.publicKeys, `0x${'9'.repeat(96)}`] };
    expect(readConfig()).toMatchObject({ chain });
    expect(readGuards()).toMatchObject([{ unit: 'vc.service', chain }, { chain }]);
  });
});

describe('with answers', () => {
  test('the names are enough', async () => {
    installFakeNodes({ amber, 'ops@server': server });
    const nodes = [{ name: 'amber' }, { name: 'birch', ssh: 'ops@server' }];
    await run({ nodes, singleOperator: true });
    const config = readConfig();
    expect(config.nodes.map((node) => [hasId(node), node.power])).toEqual([
      [true, true],
      [false, false],
    ]);
    expect(config.policy.approvers).toEqual(['role/prod-operator', 'permission-set/prod-operator']);
    expect(config.policy.evidence).not.toContain('attested');
    expect(readGuards()).toHaveLength(2);
  });

  test('they need no unit beside a service that cannot be read', async () => {
    const other = { start: '/bin/docker compose up', running: true } as const;
    installFakeNodes({ amber: { ...amber, units: { ...amber.units, 'other.service': other } } });
    await run({ nodes: [{ name: 'amber' }] });
    expect(readGuards()).toMatchObject([{ unit: 'gaiad.service' }]);
  });

  test('--ssh overrides their destination', async () => {
    installFakeNodes({ old: birch, new: amber });
    const { connections } = await run({ nodes: [{ name: 'amber', ssh: 'old' }] }, { amber: 'new' });
    expect(connections).toEqual(['new']);
  });

  test.each<[string, object, number]>([
    ['a wrong id', { nodes: [{ name: 'amber', id: ids.birch }] }, 5],
    ['a missing id', { nodes: [{ name: 'amber' }, { name: 'cedar' }] }, 6],
    ['a wrong setting of a guard', { nodes: [{ name: 'amber' }], guard: { rpc: 1 } }, 8],
    ['a repeated machine', { nodes: [{ name: 'amber' }, { name: 'cedar', ssh: 'amber' }] }, 2],
    ['missing nodes', {}, 1],
  ])('the error for %s starts with the file and line', async (_, answers, line) => {
    installFakeNodes({ amber });
    await expect(run(answers)).rejects.toThrow(`${join(dirname(file), 'answers.json')}:${line}:`);
  });

  test('a power switch gets the command that stores its credentials', async () => {
    installFakeNodes({ amber: server });
    const power = { kind: 'webhook', url: 'https://pdu.example', parameter: 'rack' };
    const { text } = await run({ nodes: [{ name: 'amber', power }] });
    expect(text).toContain('--name /prod/power/rack');
  });

  test('they override the findings, and replace those of a node without SSH', async () => {
    installFakeNodes({ amber });
    watch({ vantages: [east] });
    await run({
      nodes: [
        { name: 'amber', power: false },
        { name: 'birch', id: ids.birch, unit: 'hub' },
      ],
      vantages: [east.url, west.url],
      attest: true,
      guard: { rpc: 'http://127.0.0.1:1' },
      guards: { birch: { rpc: 'http://127.0.0.1:2' } },
    });
    const { nodes, vantages, policy } = readConfig();
    expect(nodes.map(({ power }) => power)).toEqual([false, true]);
    expect(vantages.map(({ url }) => url)).toEqual([east.url, west.url]);
    expect(policy.evidence).toContain('attested');
    expect(readGuards()).toMatchObject([
      { unit: 'gaiad.service', chain: { rpc: 'http://127.0.0.1:1' } },
      { unit: 'hub.service', chain: { rpc: 'http://127.0.0.1:2' } },
    ]);
  });
});

test.each<[string, object | null, object, object?]>([
  ['no terminal', null, { field: '--answers' }],
  [
    'the mode distinct-keys',
    [],
    { code: 'NothingToMove' },
    { chain: { ...polkadot, mode: 'distinct-keys' } },
  ],
  ['no nodes', {}, { field: 'nodes' }],
  ['one vantage', both, { field: 'vantages' }, { vantages: [east] }],
  ['a node without SSH or id', { nodes: [{ name: 'cedar' }] }, { field: 'nodes.0' }],
  [
    'the id of another machine',
    { nodes: [{ name: 'amber', id: ids.birch }] },
    { field: 'nodes.0.id' },
  ],
  [
    'two names for one machine',
    { nodes: [{ name: 'amber' }, { name: 'cedar', ssh: 'amber' }] },
    { code: 'ConfigInvalid' },
  ],
  ['two units', both, { field: 'unit' }],
  ['a guard of no node', { ...both, guards: { cedar: {} } }, { field: 'guards.cedar' }],
  ['a mode outside Ethereum', { ...both, mode: 'signer' }, { field: 'mode' }],
  [
    'settings that no node shows',
    { ...both, mode: 'keymanager', unit: 'vc' },
    { field: 'guards.amber.beacon' },
    { chain: ethereum },
  ],
  [
    'the policy ask',
    { ...both, unit: 'gaiad' },
    { field: 'policy.onControlPlaneLoss' },
    { policy: { onControlPlaneLoss: 'ask' } },
  ],
  ['an unknown validator', both, { code: 'ValidatorUnknown' }, { id: 'other' }],
])('%s is an error, and nothing is written', async (_, input, expected, entry) => {
  installFakeNodes({ amber, birch: twoUnits });
  watch(entry);
  const before = readFileSync(file, 'utf8');
  const error: unknown = await run(input).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject(expected);
  const { message, fix } = error as { message: string; fix: string };
  expect(`${message}\n${fix}`.replaceAll(`${dirname(file)}/`, '')).toMatchSnapshot();
  expect(readFileSync(file, 'utf8')).toBe(before);
  expect(existsSync(join(dirname(file), 'guards'))).toBe(false);
});

test.each([
  ['in a terminal', ['amber', 'one']],
  ['with answers', { nodes: [{ name: 'amber' }] }],
])('Rocket Pool is refused %s, and nothing is written', async (_, input) => {
  const start = '/usr/bin/env ROCKET_POOL_VERSION=v1.17.0 /bin/lighthouse vc --datadir /vc';
  installFakeNodes({ amber: { ...amber, units: { 'vc.service': { start } } } });
  watch({ chain: ethereum });
  const before = readFileSync(file, 'utf8');
  await expect(run(input)).rejects.toMatchObject({ code: 'GuardRefused' });
  expect(readFileSync(file, 'utf8')).toBe(before);
  expect(existsSync(join(dirname(file), 'guards'))).toBe(false);
});

describe('a second run', () => {
  beforeEach(async () => {
    installFakeNodes({ amber, birch });
    await run(both);
  });

  test('asks and changes nothing once everything is there', async () => {
    const before = [readFileSync(file, 'utf8'), readGuards()];
    expect(await run([])).toMatchObject({ text: '', questions: [], connections: [] });
    expect([readFileSync(file, 'utf8'), readGuards()]).toEqual(before);
  });

  test('replaces the files of a run that ended before it wrote validators.yaml', async () => {
    watch();
    expect(await isDescribed(file, validator)).toBe(false);
    await run({ ...both, socket: '/run/signer/privval.sock' });
    const guard = { chain: { socket: 'unix:///run/signer/privval.sock' } };
    expect(readGuards()).toMatchObject([guard, guard]);
  });

  test('writes only the guard’s file that is missing', async () => {
    const before = [readFileSync(file, 'utf8'), readGuards()];
    rmSync(guardFilePath(file, validator, 'birch'));
    expect(await isDescribed(file, validator)).toBe(false);
    expect((await run([])).connections).toEqual(['birch']);
    expect([readFileSync(file, 'utf8'), readGuards()]).toEqual(before);
  });
});

describe('an instance that may have local disks', () => {
  const answering = (power: boolean) => ({ nodes: [{ name: 'amber', power }, { name: 'birch' }] });

  test.each([
    ['erased', ['amber birch', 'ec2', '', 'one'], true, true],
    ['erased', ['amber birch', '', '', 'one', 'y'], false, true],
    ['unknown', ['amber birch', '', '', 'one'], true, true],
    ['erased', both, false, true],
    ['erased', answering(true), true, false],
    ['erased', answering(false), false, false],
    ['unknown', both, true, true],
  ] as const)('disks %s, input %j: power %s', async (disks, input, hasSwitch, warns) => {
    installFakeNodes({ amber: { ...amber, disks }, birch });
    const { text } = await run(input);
    expect(readConfig().nodes.map(({ power }) => power)).toEqual([hasSwitch, true]);
    expect(text.includes('#what-an-ec2-stop-loses')).toBe(warns);
  });
});
