import { expect, test } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { hubKey } from '../../test/support/core.ts';
import { parseDraftText, parseValidatorsText } from './validators-text.ts';

const clean = `version: 1
validators:
  - id: hub-1
    chain:
      kind: cometbft
      chainId: cosmoshub-4
      publicKey: ${hubKey.publicKey}
    holder: amber
    nodes:
      - name: amber
        id: i-0a1b2c3d4e5f60718
        principal: arn:aws:iam::123456789012:role/baton-node-amber
        power: true
    vantages:
      - {name: east, url: 'https://east.example.com'}
      - name: west
        url: https://west.example.com
    policy:
      mode: approve
      approvers: [role/baton-approver]
      quorum: 1
    timing:
      leaseMs: 15000
`;

const explain = (text: string): string => {
  try {
    parseValidatorsText(text, 'fleet.yml');
  } catch (error) {
    if (error instanceof BatonError) return `${error.message} | ${error.fix}`;
    throw error;
  }
  return 'accepted';
};

test.each([
  ['quorum', 'quorom', '21:7: hub-1: policy has no field "quorom" | Did you mean quorum?'],
  [
    'publicKey',
    'public_key',
    '7:7: hub-1: chain has no field "public_key" | Did you mean publicKey?',
  ],
  ['    nodes', '    node', '9:5: hub-1 has no field "node" | Did you mean nodes?'],
  [
    '      quorum',
    '    quorum',
    '21:5: hub-1 has no field "quorum" | Remove it, or check its indent',
  ],
  [
    '      chainId: cosmoshub-4\n',
    '',
    '4:5: hub-1: chain.chainId is missing | Add it: expected text.',
  ],
  ['cometbft', 'CometBFT', '5:7: hub-1: chain.kind is "CometBFT": expected cometbft, '],
  ['cometbft', 'CometBFT', '| Did you mean cometbft?'],
  [
    'mode: approve',
    'mode: Auto',
    '19:7: hub-1: policy.mode is "Auto": expected watch, approve or auto | Did you mean auto?',
  ],
  [
    'quorum: 1',
    'quorum: "1"',
    'policy.quorum is "1": expected a number | Write 1, without quotes.',
  ],
  ['quorum: 1', 'quorum: 11', '21:7: hub-1: policy.quorum is 11: expected at most 10 |'],
  ['quorum: 1', 'quorum:', '21:7: hub-1: policy.quorum is empty: expected a number |'],
  ['15000', '15s', '23:7: hub-1: timing.leaseMs is "15s": expected a number | Write 15000: '],
  ['15000', '15_000', '| Write 15000, without quotes.'],
  ['15000', '5000', '23:7: hub-1: unsafe timing: '],
  [
    'power: true',
    'power: yes',
    '13:9: hub-1: nodes.0.power is "yes": expected true or false, or a section',
  ],
  ['[role/baton-approver]', 'role/baton-approver', 'expected a list | Write it as a list'],
  ['role/baton-approver', 'Role/baton-approver', '20:19: hub-1: policy.approvers.0 is "Role/'],
  ['role/baton-approver', 'users/robin', '| Did you mean user/robin?'],
  ['role/baton-approver', 'PermissionSet/ops', '| Did you mean permission-set/ops?'],
  [
    'holder: amber',
    'holder: ambre',
    '8:5: hub-1: holder is "ambre": expected one of its nodes amber | Did you mean amber?',
  ],
  ['https://west', 'west', '17:9: hub-1: vantages.1.url is "west.example.com": expected a URL'],
  ['cosmoshub-4', '“cosmoshub-4”', '6:7: hub-1: chain.chainId has a typographic quote (“)'],
  ['cosmoshub-4', '${CHAIN_ID}', '6:7: hub-1: chain.chainId holds a variable or placeholder'],
  ['cosmoshub-4', '"{{ chain_id }}"', '6:7: hub-1: chain.chainId holds a variable or placeholder'],
  ['cosmoshub-4', '<chain id>', '6:7: hub-1: chain.chainId holds a variable or placeholder'],
  [
    'cosmoshub-4',
    '{{ chain_id }}',
    '6:17: invalid YAML: a key is not plain text | If this is a template',
  ],
  [
    '        id: i-0a1b2c3d4e5f60718\n',
    '',
    '10:9: hub-1: nodes.0.id is missing | A node lacks its id',
  ],
  [
    '      mode',
    '\tmode',
    '19:1: invalid YAML: the line is indented with a tab | Indent with spaces.',
  ],
  ['      mode', '\u00A0\u00A0\u00A0mode', '19:1: invalid YAML: this is a no-break space'],
  ['mode: ', 'mode:\u00A0', '19:12: invalid YAML: this is a no-break space'],
  ['- name: west', '– name: west', '16:7: invalid YAML: this character is not a plain hyphen'],
  [
    '      quorum: 1',
    '<<<<<<< HEAD\n      quorum: 1\n=======',
    '21:1: invalid YAML: this is an unresolved merge',
  ],
  [
    '      quorum: 1',
    '      quorum: 1\n      quorum: 2',
    '22:7: invalid YAML: this field appears twice',
  ],
  [
    '      quorum',
    '       quorum',
    'invalid YAML: this does not fit its section | Check the indentation',
  ],
  ['version', '```yaml\nversion', '1:1: invalid YAML: this is a Markdown code fence'],
  [
    'id: hub-1',
    'id: Hub_1',
    '3:5: validators.0.id is "Hub_1": expected 1–40 of a–z, 0–9 and - | Did you mean hub-1?',
  ],
  ['[role/baton-approver]', '*ops', '20:18: invalid YAML: this alias has no anchor'],
])('%j written as %j: %s', (from, to, expected) => {
  const explanation = explain(clean.replace(from, () => to));
  expect(explanation).toContain(expected);
  expect(explanation).toMatch(/^fleet\.yml:\d+:\d+: /);
});

test('the position is that of the right validator, also after one without nodes', () => {
  const watched = `  - id: osmo-1
    chain: {kind: cometbft, chainId: osmosis-1, publicKey: ${hubKey.publicKey}}
    vantages: [{name: a, url: 'https://a.example.com'}]
`;
  const text = clean.replace('validators:\n', `validators:\n${watched}`);
  expect(explain(text)).toBe('accepted');
  expect(explain(text.replace('holder: amber', 'holder: birch'))).toContain(':11:5: hub-1: holder');
  expect(explain(text.replace('osmo-1', 'hub-1'))).toContain(
    ':6:5: validator hub-1 is listed twice',
  );
  expect(explain(text.replace('osmosis-1', 'cosmoshub-4'))).toContain(
    ':7:5: osmo-1 and hub-1 have',
  );
});

test('a field that comes from an alias is reported where it is written', () => {
  const text = clean
    .replace('version: 1', 'version: 1\ngroups:\n  ops: &ops [role/a, User/b]')
    .replace('[role/baton-approver]', '*ops');
  expect(explain(text)).toContain('fleet.yml:3:22: hub-1: policy.approvers.1');
});

test.each([
  ["{name: east, url: 'https://east.example.com'}", '{name: east, url:https://x.example/SECRET}'],
  ['https://west.example.com', 'https://west.example.com/SECRET/${PATH}'],
  ['https://west.example.com', 'ftp://user:SECRET@west.example.com'],
  ['https://west.example.com', '"https://west.example.com" SECRET'],
])('a secret in %j written as %j is not repeated', (from, to) => {
  const explanation = explain(clean.replace(from, () => to));
  expect(explanation).toMatch(/^fleet\.yml:1[57]:/);
  expect(explanation).not.toContain('SECRET');
});

test('a file with too many validators is refused before the rest is read', () => {
  const entries = '  - id: a\n'.repeat(5_000);
  const explanation = explain(`version: 1\nvalidators:\n${entries}\t[unreadable`);
  expect(explanation).toMatch(
    /^fleet\.yml:1004:\d+: the file lists more than 1000 validators \| Split/,
  );
  expect(explain(JSON.stringify({ version: 1, validators: Array(1_001).fill({}) }))).toContain(
    'Split',
  );
});

test('a thousand validators and a last comment are within the limit', () => {
  const entries = Array.from({ length: 1_000 }, (_, index) => {
    const chain = `{kind: cometbft, chainId: c${index}, publicKey: ${hubKey.publicKey}}`;
    return `  - {id: v${index}, chain: ${chain}, vantages: [{name: a, url: 'https://a.example'}]}\n`;
  });
  const text = `version: 1\nvalidators:\n${entries.join('')}  # the end\n`;
  expect(parseDraftText(text, 'f').monitored).toHaveLength(1_000);
});

test.each(['[', '{a: ', '- ', '? '])('100,000 times %j meets the nesting limit', (opening) => {
  expect(explain(opening.repeat(100_000))).toContain('nested more than 64 levels deep');
});
