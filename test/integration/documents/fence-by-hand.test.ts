import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { formatFenceCommand } from '../../../core/approvals/attestation.ts';
import { readHighestTerm } from '../../../guard/state/term-file.ts';
import { readScript } from '../../../infra/stack/documents.ts';
import { amber, birch, t, v } from '../../support/core.ts';
import { FakeNode } from './fake-node.ts';

/** The command that a request for an attestation prints. */

const script = readScript('infra/scripts/fence-by-hand.sh');
const printed = formatFenceCommand({ validator: v, node: amber, term: t(4) });
const guardFile = 'etc/baton/hub-1.json';

let node: FakeNode;
const path = (file: string): string => join(node.root, file);
const run = (command = printed): { code: number | null; output: string } => {
  const { status, stdout, stderr } = node.runScript(script, {}, command.split(' ').slice(2));
  return { code: status, output: `${stdout}${stderr}` };
};
const readState = (): { isMasked: boolean; hasKey: boolean } => ({
  isMasked: existsSync(path('state/x.service.masked')),
  hasKey: existsSync(path('run/baton/hub-1/key')),
});

beforeEach(() => {
  node = new FakeNode();
  node.program('id', 'echo 0');
  const peers = { nodes: [{ node: birch, address: '[::1]:7000', publicKey: 'k' }] };
  writeFileSync(path(guardFile), JSON.stringify({ node: amber, peers }, null, 2));
});
afterEach(() => {
  node.remove();
});

test('fences the node, can be repeated, and is undone only by a rejoin of its term', () => {
  const { code, output } = run();
  expect([code, readState()]).toEqual([0, { isMasked: true, hasKey: false }]);
  expect(output).toMatchSnapshot();
  expect(run().code).toBe(0);
  expect(node.run('rejoin', { SSM_Term: '3' }).last).toMatchObject({ code: 'OldTerm' });
  expect(node.run('rejoin', { SSM_Term: '4' }).code).toBe(0);
  expect(readState()).toEqual({ isMasked: false, hasKey: false });
});

test('knows its node after the guard was uninstalled', () => {
  renameSync(path(guardFile), path('var/lib/baton/hub-1/guard.json'));
  expect(run().code).toBe(0);
});

test.each<[string, number, string, (() => unknown)?]>([
  ['for a peer of this node', 4, printed.replace(amber, birch)],
  ['for another validator', 4, printed.replace('hub-1', 'hub-2')],
  [
    'of an old request',
    4,
    printed,
    () => writeFileSync(path('var/lib/baton/hub-1/term'), '5 held\n'),
  ],
  ['without root', 2, printed, () => node.program('id', 'echo 1000')],
  ['that is cut short', 2, printed.slice(0, -2)],
  ['without a term', 2, printed.replace(' --term 4', '')],
  ['with a path as its validator', 2, printed.replace('hub-1', '../hub-1')],
  ['with an unknown option', 2, `${printed} --force`],
])('a command %s changes nothing, and exits with %i', (_, expected, command, prepare) => {
  prepare?.();
  const { code, output } = run(command);
  expect([code, readState()]).toEqual([expected, { isMasked: false, hasKey: true }]);
  expect(output).toMatchSnapshot();
});

test.each<[string, () => void]>([
  ['the unit cannot be masked', () => node.state('x.service.nomask')],
  [
    'another process has the key',
    () => node.inProc('77', { exe: '/opt/client', open: ['/run/baton/hub-1/key'] }),
  ],
])('fails if %s', (_, prepare) => {
  prepare();
  const { code, output } = run();
  expect(code).toBe(1);
  expect(output).toMatchSnapshot();
});

describe('after a command with too high a term', () => {
  const withTerm = (term: number): string => printed.replace('--term 4', `--term ${term}`);
  const readTerm = (): number => readHighestTerm(path('var/lib/baton/hub-1'));

  beforeEach(() => {
    writeFileSync(path('var/lib/baton/hub-1/term'), '3 held\n');
    if (run(withTerm(44)).code !== 0) throw new Error('the fence failed');
  });

  test('the right command and SSM still fence, and lower nothing', () => {
    writeFileSync(path('run/baton/hub-1/key'), 'key');
    const { code, output } = run();
    expect([code, readState()]).toEqual([0, { isMasked: true, hasKey: false }]);
    expect(output).toMatchSnapshot();
    expect(node.run('fence', { SSM_Term: '4' }).last).toMatchObject({ ok: true, term: 4 });
    expect(readTerm()).toBe(44);
  });
  test('the refused rejoin names the correction, which leaves the node fenced', () => {
    expect(node.run('rejoin', { SSM_Term: '4' }).last).toMatchSnapshot({ code: 'OldTerm' });
    expect(run(`${printed} --correct-term`).code).toBe(0);
    expect([readTerm(), readState()]).toEqual([4, { isMasked: true, hasKey: false }]);
    expect(node.run('rejoin', { SSM_Term: '3' }).last).toMatchObject({ code: 'OldTerm' });
    expect(node.run('rejoin', { SSM_Term: '4' }).code).toBe(0);
  });
  test('no correction returns to the term that the guard held', () => {
    expect([run(`${withTerm(3)} --correct-term`).code, readTerm()]).toEqual([4, 44]);
  });
  test.each(['5', '44'])('no correction undoes a fence by SSM in term %s', (term) => {
    node.run('fence', { SSM_Term: term });
    expect([run(`${printed} --correct-term`).code, readTerm()]).toEqual([4, 44]);
  });
});
