import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { formatFenceCommand } from '../../../core/approvals/attestation.ts';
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
