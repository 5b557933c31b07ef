import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registry.ts';
import { init, type InitOptions } from '../../../cli/init/init.ts';
import { guardFilePath } from '../../../cli/init/next-steps.ts';
import type { Terminal } from '../../../cli/init/terminal.ts';
import { parseYaml } from '../../../cli/shared/yaml.ts';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { parseGuardConfig } from '../../../guard/config.ts';
import {
  baton,
  dir,
  file,
  batonText,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli-harness.ts';
import { amber, yaml } from '../../support/core.ts';
import {
  cedar,
  hub,
  install,
  nodeAmber,
  nodeCedar,
  role,
  scriptedTerminal,
  vantages,
  allAnswers,
} from '../../support/init.ts';

useCli();

const plain = (yaml() as { validators: Record<string, unknown>[] }).validators[0] ?? {};
const out = (): string => join(dir, 'fleet.yaml');
const answers = (value: unknown): string => file('answers.json', JSON.stringify(value));
const initFrom = (answersFile: string, ...options: string[]): Promise<number> =>
  baton('init', ...options, '--answers', answersFile, '--out', out(), '--yes');
const read = (): ReturnType<typeof parseValidatorsFile> =>
  parseValidatorsFile(parseYaml(readFileSync(out(), 'utf8'), 'f'), registry);

beforeEach(() => {
  rmSync(out(), { force: true });
});

const withTerminal = (terminal: Terminal, options: Partial<InitOptions> = {}) =>
  init({ out: out(), add: false, force: false, yes: false, terminal: () => terminal, ...options });

describe('init at a terminal', () => {
  test('writes the answers, and prints the next steps', async () => {
    const { terminal, printed, remaining: left } = scriptedTerminal([...allAnswers, 'y']);
    const { lines, json } = await withTerminal(terminal);
    expect(left).toEqual([]);
    const [item] = read().validators;
    expect(item).toMatchObject({
      id: 'hub-1',
      chain: { kind: 'cometbft', chainId: 'cosmoshub-4' },
      holder: 'amber',
      nodes: [
        { name: 'amber', power: true, url: 'http://10.0.1.10:26657' },
        { name: 'cedar', power: false },
      ],
      vantages: [{ name: 'east' }, { name: 'west' }],
      policy: {
        mode: 'approve',
        approvers: ['role/baton-approver', 'user/robin'],
        quorum: 2,
        evidence: ['relinquished', 'stopped', 'powered-off'],
        onControlPlaneLoss: 'hold',
        powerOn: true,
      },
    });
    expect(printed).toContain('  - id: hub-1');
    expect(printed.at(-1)).toBe(
      'timing: poll 3000 + read timeout 2000 + stop 3000 + margin 2000 = 10000 ms < lease 15000 ms; a silent guard has stopped after 18579 ms',
    );
    expect(json).toMatchObject({
      written: true,
      nodes: [
        {
          node: 'amber',
          role: 'baton-node-amber',
          tags: { 'baton-node': amber, 'baton-validator': 'hub-1' },
          keys: ['lease#hub-1', `node#hub-1#${amber}`],
          policies: ['NodePolicyArn'],
        },
        { node: 'cedar', role: 'baton-node-cedar' },
      ],
      commands: [
        'baton seal hub-1 --key-file priv_validator_key.json --state priv_validator_state.json',
        `baton plan ${out()}`,
        `baton apply ${out()} --plan ID`,
        'baton doctor hub-1 --vault',
      ],
    });
    expect(lines).toContain(
      '    ./install.sh --validator hub-1 --config hub-1.json --unit gaiad.service --socket /run/gaiad/privval.sock',
    );
    expect(lines).toContain(
      `    aws iam tag-role --role-name baton-node-amber --tags Key=baton-node,Value=${amber} Key=baton-validator,Value=hub-1`,
    );
    for (const { guard } of json.nodes) {
      expect(parseGuardConfig(JSON.stringify(guard), 'g')).toMatchObject({
        validator: 'hub-1',
        unit: 'gaiad.service',
        timing: { leaseMs: 15_000 },
        onControlPlaneLoss: 'hold',
      });
    }
  });
  test('an invalid answer gets the schema’s message immediately, and is prompted for again', async () => {
    const { terminal, printed } = scriptedTerminal([
      'Hub 1',
      ...hub.slice(0, 1),
      'doge',
      ...allAnswers.slice(1),
      'y',
    ]);
    await withTerminal(terminal);
    expect(printed.slice(1, 3)).toEqual([
      '  id: expected 1–40 of a–z, 0–9 and -',
      expect.stringMatching(/^ {2}chain\.kind: .*cometbft/),
    ]);
    expect(read().validators[0]?.id).toBe('hub-1');
  });
  test('a group of inconsistent answers is repeated, without losing the others', async () => {
    const twice = ['y', 'amber', cedar.id, cedar.principal, '', 'n', ''];
    const { terminal, printed } = scriptedTerminal([
      ...hub,
      ...nodeAmber,
      ...twice,
      ...allAnswers.slice(hub.length),
      'y',
    ]);
    await withTerminal(terminal);
    expect(printed.join('\n')).toContain('two nodes share "amber"');
    expect(read().validators[0]?.nodes).toHaveLength(2);
  });
  test('evidence that depends on an assumption prompts for it', async () => {
    const assumption = 'Both clocks are kept by chrony with two sources.';
    const careful = ['auto', '', '', 'stopped, lapsed', 'trust me', assumption, ''];
    const { terminal, printed, questions } = scriptedTerminal([
      ...hub,
      ...nodeAmber,
      ...nodeCedar,
      'n',
      '',
      ...vantages,
      ...careful,
      'y',
      '',
      '',
      '',
      '',
      '20000',
      ...install,
      'y',
    ]);
    await withTerminal(terminal);
    expect(questions.filter((question) => question.startsWith('lapsed depends'))).toHaveLength(2);
    expect(printed.some((line) => line.startsWith('  policy.assumptions.lapsed: '))).toBe(true);
    expect(read().validators[0]).toMatchObject({
      policy: {
        mode: 'auto',
        evidence: ['stopped', 'lapsed'],
        assumptions: { lapsed: assumption },
      },
      // The short lease is offered.
      timing: { leaseMs: 20_000, stopMs: 300, marginMs: 1_000 },
    });
  });
  test('unsafe timing is prompted for again', async () => {
    const { terminal, printed } = scriptedTerminal([
      ...allAnswers.slice(0, -3),
      'y',
      '',
      '',
      '',
      '',
      '5000',
      'n',
      ...install,
      'y',
    ]);
    await withTerminal(terminal);
    expect(printed.join('\n')).toContain('= 10000 ms ≥ lease 5000 ms');
    expect(read().validators[0]?.timing.leaseMs).toBe(15_000);
  });
  test.each(['n', ''])('without a yes (%j) nothing is written', async (last) => {
    const { terminal } = scriptedTerminal([...allAnswers, last]);
    expect(await withTerminal(terminal)).toMatchObject({ exitCode: 4, json: { written: false } });
    expect(() => statSync(out())).toThrow('ENOENT');
  });
  test('gives up after twenty invalid answers', async () => {
    const { terminal } = scriptedTerminal(Array.from({ length: 20 }, () => 'NO'));
    await expect(withTerminal(terminal)).rejects.toMatchObject({
      code: 'InputInvalid',
      field: 'id',
    });
  });
  test('prompts for the paths of a generic daemon', async () => {
    const daemon = ['eth-1', 'systemd', '/duties', '/slot', '/head', '/slot'];
    const { terminal } = scriptedTerminal([...daemon, ...allAnswers.slice(hub.length, -1), 'y']);
    const { lines } = await withTerminal(terminal);
    expect(read().validators[0]?.chain).toEqual({
      kind: 'systemd',
      progressPath: '/duties',
      progressPointer: '/slot',
      headPath: '/head',
      headPointer: '/slot',
    });
    expect(lines).toContain('  baton seal eth-1 --key-file FILE');
  });
  test('--add can add a node interactively', async () => {
    await withTerminal(scriptedTerminal([...allAnswers, 'y']).terminal);
    const { terminal } = scriptedTerminal([
      'y',
      'hub-9',
      'hub-1',
      'elm',
      'i-0e1e1e1e1e1e1e1e1',
      role('elm', 'i-0e1e1e1e1e1e1e1e1'),
      'n',
      '',
      'y',
    ]);
    const { json } = await withTerminal(terminal, { add: true });
    expect(read().validators[0]?.nodes.map(({ name }) => name)).toEqual(['amber', 'cedar', 'elm']);
    expect(json).toMatchObject({
      nodes: [{ node: 'elm' }],
      commands: [
        `baton plan ${out()}`,
        `baton apply ${out()} --plan ID`,
        'baton doctor hub-1 --vault',
      ],
    });
  });
});

describe('init --answers', () => {
  test('writes a file that plan accepts unchanged', async () => {
    expect(await initFrom(answers({ validator: plain, unit: 'gaiad.service' }))).toBe(0);
    expect(printedJson).toMatchObject({ written: true, validator: 'hub-1' });
    expect(readFileSync(out(), 'utf8').split('\n').slice(0, 4)).toEqual([
      '# One file for the whole fleet. `baton plan` shows what it would change, `baton apply` writes it.',
      '',
      'version: 1',
      'validators:',
    ]);
    expect(await baton('plan', out())).toBe(0);
    expect(printedJson).toMatchObject({ counts: { enrol: 1 } });
  });
  test.each<[string, unknown, string, string]>([
    ['no JSON', undefined, 'InputInvalid', 'is not JSON'],
    ['another field', { validator: plain, colour: 'red' }, 'InputInvalid', 'colour'],
    [
      'a node that is none',
      { validator: { ...plain, nodes: [{ name: 'amber', id: 'amber' }] } },
      'ConfigInvalid',
      'validators.0.nodes.0.id',
    ],
    [
      'one vantage',
      { validator: { ...plain, vantages: [{ name: 'a', url: 'http://a' }] } },
      'ConfigInvalid',
      '1 vantages, but 2 must agree',
    ],
    [
      'a node for a file that is not there',
      { node: { ...cedar, validator: 'hub-1' } },
      'InputInvalid',
      'a node can only be added to an existing file',
    ],
    ['a unit that is none', { validator: plain, unit: 'gaiad; reboot' }, 'InputInvalid', 'unit'],
  ])('%s writes nothing', async (_, value, code, message) => {
    const path = value === undefined ? file('answers.json', '{') : answers(value);
    expect(await initFrom(path)).toBe(2);
    expectError({ code, message: expect.stringContaining(message) as string });
    expect(
      readdirSync(dir).filter((name) => name.startsWith('.baton') || name === 'fleet.yaml'),
    ).toEqual([]);
  });
  test('keeps an existing file unless --force is given', async () => {
    file('fleet.yaml', 'mine');
    const args = ['init', '--answers', answers({ validator: plain }), '--out', out(), '--yes'];
    expect(await baton(...args)).toBe(2);
    expectError({ code: 'InputInvalid', field: '--out' });
    expect(readFileSync(out(), 'utf8')).toBe('mine');
    expect(await baton(...args, '--force')).toBe(0);
    expect(read().validators).toHaveLength(1);
    expect(readdirSync(dir).filter((name) => name.startsWith('.baton'))).toEqual([]);
  });
  test('without answers and without a terminal, suggests --answers', async () => {
    expect(await batonText('init', '--out', out())).toBe(2);
    expect(text).toBe(
      'InputInvalid: there is no terminal for the questions\n  next: baton init --answers FILE.json --yes\n',
    );
  });
});

describe('init --add', () => {
  const kept = `# ours
version: 1
validators:
  # the first
  - id: hub-1 # do not rename
    chain: {kind: cometbft, chainId: hub, publicKey: YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=}
    holder: amber
    nodes:
      - {name: amber, id: ${amber}, principal: 'arn:aws:iam::123456789012:role/amber'} # rack 4
    vantages:
      - {name: east, url: 'http://east'}
      - {name: west, url: 'http://west'}
    policy: {mode: watch}
`;
  const comments = (content: string): string[] =>
    [...content.matchAll(/#.*$/gm)].map(([line]) => line);
  test.each<
    [string, unknown, (validators: ReturnType<typeof read>['validators']) => unknown, unknown]
  >([
    [
      'a validator',
      {
        validator: {
          ...plain,
          id: 'hub-2',
          chain: { ...(plain['chain'] as object), chainId: 'zone' },
        },
      },
      (all) => all.map(({ id }) => id),
      ['hub-1', 'hub-2'],
    ],
    [
      'a node',
      { node: { ...cedar, validator: 'hub-1' } },
      (all) => all[0]?.nodes.map(({ name }) => name),
      ['amber', 'cedar'],
    ],
  ])('%s keeps the comments', async (_, value, source, expected) => {
    file('fleet.yaml', kept);
    expect(await initFrom(answers(value), '--add')).toBe(0);
    expect(source(read().validators)).toEqual(expected);
    expect(comments(readFileSync(out(), 'utf8'))).toEqual(comments(kept));
  });
  test.each<[string, string, unknown, string]>([
    ['a validator twice', kept, { validator: plain }, 'is listed twice'],
    [
      'a node twice',
      kept,
      { node: { ...cedar, name: 'amber', validator: 'hub-1' } },
      'two nodes share "amber"',
    ],
    [
      'a node of nobody',
      kept,
      { node: { ...cedar, validator: 'hub-7' } },
      'hub-7 is not in the file',
    ],
    [
      'to a file that is wrong already',
      kept.replace('holder: amber', 'holder: zebra'),
      { validator: { ...plain, id: 'hub-2' } },
      'zebra',
    ],
  ])('%s writes nothing', async (_, content, value, message) => {
    file('fleet.yaml', content);
    expect(await initFrom(answers(value), '--add')).toBe(2);
    expectError({ message: expect.stringContaining(message) as string });
    expect(readFileSync(out(), 'utf8')).toBe(content);
  });
  test('a node is not added to another that shares its list', async () => {
    const second = kept
      .slice(kept.indexOf('  - id'))
      .replace('hub-1', 'hub-2')
      .replace('chainId: hub', 'chainId: zone');
    const shared = (kept + second)
      .replace('nodes:\n', 'nodes: &n\n')
      .replace(/( {4}nodes:)\n.*rack 4\n( {4}vantages:[\s\S]*)$/, '$1 *n\n$2');
    expect(parseYaml(shared, 'f')).toMatchObject({
      validators: [{ id: 'hub-1' }, { id: 'hub-2', nodes: [{ name: 'amber' }] }],
    });
    file('fleet.yaml', shared);
    expect(await initFrom(answers({ node: { ...cedar, validator: 'hub-1' } }), '--add')).toBe(2);
    expectError({ code: 'ConfigInvalid', fix: 'Add it by hand.' });
    expect(readFileSync(out(), 'utf8')).toBe(shared);
  });
  test('is refused if the file does not exist', async () => {
    expect(await initFrom(answers({ validator: plain }), '--add')).toBe(2);
    expectError({ field: '--add' });
  });
});

describe('init, for a newcomer', () => {
  test('goes back over a mistaken answer, a rejected one and the last question', async () => {
    const { terminal, remaining: left } = scriptedTerminal([
      '<',
      'hub-9',
      'no-chain',
      '<',
      ...allAnswers.slice(0, 2),
      'wrong-4',
      '<',
      ...allAnswers.slice(2),
      '<',
      '/run/other.sock',
      'y',
    ]);
    const { lines } = await withTerminal(terminal);
    expect(left).toEqual([]);
    expect(read().validators).toMatchObject([{ id: 'hub-1', chain: { chainId: 'cosmoshub-4' } }]);
    expect(lines.join()).toContain('--socket /run/other.sock');
  });
  test('writes a valid file for each guard, and keeps an existing one', async () => {
    const stack = { region: 'eu-west-1', table: 'leases', keyId: 'arn:key' };
    await withTerminal(scriptedTerminal([...allAnswers, 'y']).terminal, { stack, force: true });
    const guardFile = join(dir, 'guards', 'cedar', 'hub-1.json');
    expect(parseGuardConfig(readFileSync(guardFile, 'utf8'), guardFile)).toMatchObject({
      ...stack,
      node: cedar.id,
    });
    writeFileSync(guardFile, 'filled in by hand');
    rmSync(out());
    await withTerminal(scriptedTerminal([...allAnswers, 'y']).terminal);
    expect(readFileSync(guardFile, 'utf8')).toBe('filled in by hand');
  });
  test('does not suggest a beacon node’s port for the signer', () => {
    const chain = {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: [`0x${'a'.repeat(96)}`],
      genesisValidatorsRoot: `0x${'0'.repeat(64)}`,
    };
    expect(registry['ethereum']?.setup.node(chain, {})['signerPort']).toBe(7_450);
  });
});

describe('what the holder does without AWS', () => {
  const approvers = ['role/approver'];
  const lapsed = {
    evidence: ['lapsed'],
    assumptions: { lapsed: 'Both clocks are kept by chrony with two sources.' },
  };
  const readGuardPolicy = (id: string): unknown =>
    parseGuardConfig(readFileSync(guardFilePath(out(), id, 'amber'), 'utf8'), 'g')
      .onControlPlaneLoss;

  test.each([
    ['hold by default', { approvers }, 'hold'],
    ['stop if lapsed is accepted', { approvers, ...lapsed }, 'stop'],
    ['stop if the answers say so', { approvers, onControlPlaneLoss: 'stop' }, 'stop'],
  ])('is %s, in both files', async (_, policy, expected) => {
    expect(await initFrom(answers({ validator: { ...plain, policy } }), '--force')).toBe(0);
    expect(readFileSync(out(), 'utf8')).toContain(`onControlPlaneLoss: ${expected}`);
    expect(readGuardPolicy('hub-1')).toBe(expected);
  });

  test('stays stop for a node that joins a validator whose file names no policy', async () => {
    writeFileSync(out(), JSON.stringify(yaml()));
    const node = { validator: 'hub-1', name: 'dogwood' };
    expect(await initFrom(answers({ node }), '--add')).toBe(0);
    expect(readFileSync(out(), 'utf8')).not.toContain('onControlPlaneLoss');
    expect(readFileSync(guardFilePath(out(), 'hub-1', 'dogwood'), 'utf8')).toContain(
      '"onControlPlaneLoss": "stop"',
    );
  });
});
