import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SSMClient } from '@aws-sdk/client-ssm';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Command } from '../../../adapters/aws/fencing/ssm-command.ts';
import { deriveFenceNonce } from '../../../core/failover/fencing/fence-nonce.ts';
import { proveStopped } from '../../../core/safety/proofs.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { WriterFile } from '../../../guard/state/writer-file.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import { amber, fencing, makeReport } from '../../support/core.ts';
import { loadSsmDocument, makeEnvironment } from './document.ts';
import { FakeNode } from './fake-node.ts';

/** A fence counts only on the disk of the guard that wrote the holder's report. */

const earlier = 'a'.repeat(32);
const crashed = 'b'.repeat(32);
const firstReport = { writer: crashed, after: 7, sequence: 8 };

let node: FakeNode;
let stateDir = '';
beforeEach(async () => {
  node = new FakeNode();
  stateDir = join(node.root, 'var/lib/baton/hub-1');
  const file = new WriterFile({ stateDir, place: 'p net:[1]', boot: { machine: 'm', id: 'b' } });
  await file.save({ writer: earlier, acked: 7, sent: 7 });
  file.saveTakeover({ writer: crashed, acked: 7, sent: 8 });
  // The next guard reads the list and writes it again.
  new WriterFile({ stateDir, place: null }).saveTakeover({
    writer: 'c'.repeat(32),
    acked: 8,
    sent: 9,
  });
});
afterEach(() => {
  node.remove();
});

const fence = async (report: Partial<NodeReport>): Promise<string> => {
  const lease = fencing();
  const nonce = deriveFenceNonce(lease);
  const { stdout } = node.runScript(
    getScript(loadSsmDocument('fence')),
    makeEnvironment('hub-1', { SSM_Nonce: nonce }),
  );
  const reply = {
    Status: 'Success',
    InstanceId: amber,
    CommandId: 'c',
    StandardOutputContent: stdout,
  };
  const client = { send: async () => reply } as unknown as SSMClient;
  const command = new Command({ client, document: 'fence', deliverySeconds: 30 });
  const result = await command.result({ node: amber, commandId: 'c' });
  if (result.outcome !== 'done') return result.outcome;
  const sent = { instance: amber, nonce, commandId: 'c', atMs: 1 };
  return proveStopped(lease, { ...sent, ...result, report: makeReport(report) }, deriveFenceNonce)
    .outcome;
};

test.each<[string, string, Partial<NodeReport>]>([
  ['a guard that died before its first reply', 'proof', firstReport],
  ['the guard before it, which nobody replaced', 'proof', { writer: earlier, sequence: 7 }],
  [
    'a guard that went on after this disk was copied',
    'none',
    { writer: crashed, after: 8, sequence: 9 },
  ],
  ['a guard that never ran on this disk', 'none', { ...firstReport, writer: 'd'.repeat(32) }],
])('the report of %s: %s', async (_, outcome, report) => {
  expect(await fence(report)).toBe(outcome);
});

test('failed takeovers do not push out the guard whose report they tried to replace', async () => {
  for (let attempt = 0; attempt < 30; attempt += 1) {
    const progress = { writer: String(attempt).padStart(32, '0'), acked: 8, sent: 9 };
    new WriterFile({ stateDir, place: null }).saveTakeover(progress, crashed);
  }
  expect(await fence(firstReport)).toBe('proof');
});

test('a damaged list of takeovers proves nothing, and spoils no other proof', async () => {
  writeFileSync(join(stateDir, 'takeovers.json'), `[{"writer":"${crashed}","acked":7,"sent":8`);
  expect([await fence(firstReport), await fence({ writer: earlier })]).toEqual(['none', 'proof']);
});
