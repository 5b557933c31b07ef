import { expect, test } from 'vitest';
import type { Finding } from '../../../cli/operations/checks/finding.ts';
import { exitCodes } from '../../../cli/io/exit-codes.ts';
import { enrol } from '../../../core/safety/lease.ts';
import * as cli from '../../support/cli/cli-harness.ts';
import {
  amber,
  attempt,
  birch,
  cedar,
  makeKeyFromSeed,
  makeReport,
  proof,
} from '../../support/core.ts';
import { formatNodes, makePlaced } from '../../support/placement.ts';

cli.useCli();

const checkBirch = async () => {
  const exitCode = await cli.baton('doctor', 'hub-1');
  const findings = cli.printedJson['findings'] as Finding[];
  const ready = findings.find(({ check, node }) => check === 'ready' && node === 'birch');
  await cli.baton('explain', 'policy', 'hub-1');
  const [, explained] = cli.printedJson['nodes'] as { notReady: string }[];
  return { exitCode, ready, reason: explained?.notReady };
};

test.each([
  ['the only standby', {}, 'fail', exitCodes.notFit],
  ['one of two standbys', { cedar: {} }, 'warn', exitCodes.done],
])('%s is on a full machine', async (_, more, state, exitCode) => {
  const other = makePlaced('other', { birch: { capacity: 1 }, amber: {} });
  const { publicKey } = makeKeyFromSeed(Buffer.alloc(32));
  await cli.records().writeConfig({ ...other, chain: { ...other.chain, publicKey } });
  const first = { holder: birch, evidence: proof(), attempt: attempt('enrol') };
  await cli.leases().mustWrite(enrol({ validator: other.id, ...first }));
  await cli.records().writeFleet([other.id]);
  await cli.enrolled({ nodes: formatNodes({ amber: {}, birch: { capacity: 1 }, ...more }) });
  cli.alive([amber, birch, cedar]);
  const found = await checkBirch();
  expect(found).toMatchObject({ exitCode, ready: { state } });
  expect(found.ready?.sentence).toContain(found.reason);
});

test.each([5_000, null])(
  'a standby is far behind its dead holder, and the head reads %s',
  async (head) => {
    await cli.enrolled();
    await cli.records().writeReport(makeReport({ height: 5_000 }));
    cli.set({ head });
    cli.alive([birch]);
    const { ready, reason } = await checkBirch();
    expect(ready?.state).toBe('fail');
    expect(reason).toContain('4900');
    expect(ready?.sentence).toContain(reason);
  },
);
