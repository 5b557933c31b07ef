import { expect, test } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { hubKey } from '../../test/support/core.ts';
import { parseDraftText, parseValidatorsText } from './validators-text.ts';
import { linesWith } from '../../test/support/cli/messages.ts';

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
  ['quorum', 'quorom', '21:7'],
  ['publicKey', 'public_key', '7:7'],
  ['    nodes', '    node', '9:5'],
  ['      quorum', '    quorum', '21:5'],
  ['      chainId: cosmoshub-4\n', '', '4:5'],
  ['cometbft', 'CometBFT', '5:7'],
  ['mode: approve', 'mode: Auto', '19:7'],
  ['quorum: 1', 'quorum: "1"', '21:7'],
  ['quorum: 1', 'quorum: 11', '21:7'],
  ['quorum: 1', 'quorum:', '21:7'],
  ['15000', '15s', '23:7'],
  ['15000', '15_000', '23:7'],
  ['15000', '5000', '23:7'],
  ['power: true', 'power: yes', '13:9'],
  ['[role/baton-approver]', 'role/baton-approver', '20:7'],
  ['role/baton-approver', 'Role/baton-approver', '20:19'],
  ['role/baton-approver', 'users/robin', '20:19'],
  ['role/baton-approver', 'PermissionSet/ops', '20:19'],
  ['holder: amber', 'holder: ambre', '8:5'],
  ['https://west', 'west', '17:9'],
  ['cosmoshub-4', '“cosmoshub-4”', '6:7'],
  ['cosmoshub-4', '${CHAIN_ID}', '6:7'],
  ['cosmoshub-4', '"{{ chain_id }}"', '6:7'],
  ['cosmoshub-4', '<chain id>', '6:7'],
  ['cosmoshub-4', '{{ chain_id }}', '6:17'],
  ['        id: i-0a1b2c3d4e5f60718\n', '', '10:9'],
  ['      mode', '\tmode', '19:1'],
  ['      mode', '\u00A0\u00A0\u00A0mode', '19:1'],
  ['mode: ', 'mode:\u00A0', '19:12'],
  ['- name: west', '– name: west', '16:7'],
  ['      quorum: 1', '<<<<<<< HEAD\n      quorum: 1\n=======', '21:1'],
  ['      quorum: 1', '      quorum: 1\n      quorum: 2', '22:7'],
  ['      quorum', '       quorum', '21:1'],
  ['version', '```yaml\nversion', '1:1'],
  ['id: hub-1', 'id: Hub_1', '3:5'],
  ['[role/baton-approver]', '*ops', '20:18'],
])('%j written as %j is refused at %s', (from, to, position) => {
  const explanation = explain(clean.replace(from, () => to));
  expect(explanation.split(': ')[0]).toBe(`fleet.yml:${position}`);
  expect(explanation).toMatchSnapshot();
});

test('the position is that of the right validator, also after one without nodes', () => {
  const watched = `  - id: osmo-1
    chain: {kind: cometbft, chainId: osmosis-1, publicKey: ${hubKey.publicKey}}
    vantages: [{name: a, url: 'https://a.example.com'}]
`;
  const text = clean.replace('validators:\n', `validators:\n${watched}`);
  expect(explain(text)).toBe('accepted');
  expect(explain(text.replace('holder: amber', 'holder: birch'))).toContain(':11:5: hub-1: holder');
  expect(linesWith(explain(text.replace('osmo-1', 'hub-1')), ':6:5: ')).toMatchSnapshot();
  expect(linesWith(explain(text.replace('osmosis-1', 'cosmoshub-4')), ':7:5: ')).toMatchSnapshot();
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
  expect(explanation).toMatch(/^fleet\.yml:1004:/);
  expect(explanation).toMatchSnapshot();
  expect(explain(JSON.stringify({ version: 1, validators: Array(1_001).fill({}) }))).toContain(
    '1000',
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
  expect(linesWith(explain(opening.repeat(100_000)), '64')).toMatchSnapshot();
});
