import { expect, test } from 'vitest';
import type { Finding } from '../../../cli/operations/checks/finding.ts';
import { exitCodes } from '../../../cli/io/exit-codes.ts';
import { enrol } from '../../../core/safety/lease.ts';
import {
  amber,
  attempt,
  birch,
  cedar,
  makeKeyFromSeed,
  makeReport,
  proof,
  robin,
} from '../../support/core.ts';
import { formatNodes, makePlaced } from '../../support/placement.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Records } from '../../../adapters/aws/stores/records.ts';
import { checkValidators } from '../../../cli/operations/checks/check-nodes.ts';
import { createOutput } from '../../../cli/io/output.ts';
import * as cli from '../../support/cli/cli-harness.ts';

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

const checkFailover = async () => {
  const exitCode = await cli.baton('doctor', 'hub-1');
  const findings = cli.printedJson['findings'] as Finding[];
  return { exitCode, state: findings.find(({ check }) => check === 'failover')?.state };
};

test('doctor fails a validator whose standby is ready, but whose silent holder cannot be fenced', async () => {
  await cli.enrolled({ policy: { approvers: ['role/approver'], evidence: ['relinquished'] } });
  cli.alive([amber, birch]);
  expect(await checkFailover()).toEqual({ exitCode: exitCodes.done, state: 'ok' });
  cli.alive([birch]);
  expect(await checkFailover()).toEqual({ exitCode: exitCodes.notFit, state: 'fail' });
  await cli.baton('explain', 'policy', 'hub-1');
  expect(cli.printedJson['failover']).toMatchObject({ code: 'EvidenceImpossible', to: birch });
});

test.each(['readPause', 'readQuarantine', 'readHistory', 'readPlaced'] as const)(
  'the answer is unknown if %s fails',
  async (read) => {
    await cli.enrolled();
    cli.alive([amber, birch]);
    const context = cli.createTestContext(createOutput({ json: true, verbose: false }));
    const fail = () => Promise.reject(new BatonError('LeaseUnreachable', 'throttled', { fix: '' }));
    const records = Object.assign(Object.create(context.records) as Records, { [read]: fail });
    const { findings } = await checkValidators({ ...context, records }, [{ validator: cli.hub }], {
      caller: { value: robin },
    });
    expect(findings.find(({ check }) => check === 'failover')?.state).toBe('unknown');
  },
);
