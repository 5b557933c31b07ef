import { describe, expect, it } from 'vitest';
import { itemKeys, toItem } from '../../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../../core/canonical.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import { makeBatch } from '../../../support/batch.ts';
import { amber, birch, cedar, fencing, makeApproval, makeLease, t } from '../../../support/core.ts';
import { ApprovalLedger } from '../checks/approval-ledger.ts';
import { startFleet } from '../fleet.ts';
import { createMachineChecker } from './checker.ts';

/** Controls: a checker that found nothing would let every seed pass. */

describe('the checker of machines', () => {
  it('finds a key too many, and a key on a machine that is safe to reboot', async () => {
    const nodes = () => ['amber', { name: 'birch', capacity: 1 }];
    const { table, hosts, validators } = await startFleet({ validators: 2, nodes });
    const write = (pk: string, value: object): string[] => {
      const found: string[] = [];
      const after = toItem({ ...value, pk });
      table.items.set(pk, after);
      const check = createMachineChecker(table, [...hosts.values()], (text) => found.push(text));
      check({ pk, before: undefined, after, by: 'test' });
      return found;
    };
    const move = ({ id }: { id: Lease['validator'] }): string[] =>
      write(itemKeys.lease(id), makeLease({ validator: id, holder: birch }));

    expect(write(itemKeys.drains(), { exclusions: [{ node: birch, safeSinceMs: 1 }] })).toEqual([]);
    expect(validators.map(move)).toEqual([
      ['birch is safe to reboot, and hub-1 is there or on its way'],
      ['birch holds more keys than its capacity'],
    ]);
  });
});

describe('the approval of a list', () => {
  const batch = makeBatch();
  const config = batch.moves[0]?.config ?? '';
  const ledger = new ApprovalLedger(() => undefined);
  const record = makeApproval({
    state: 'approved',
    execution: fencing().claim,
    batch: { id: batch.id, hash: hashJson(batch), moves: 1, policies: batch.policies },
  });
  for (const [pk, value] of [
    [itemKeys.batch(batch.id), batch],
    [itemKeys.approval(record.id), record],
  ] as const) {
    ledger.onWrite({ pk, before: undefined, after: toItem({ ...value, pk }), by: 'test' });
  }

  it('counts for a listed move', () => {
    expect(ledger.findApproval(makeLease({ holder: amber }), fencing(), config)?.id).toBe(
      record.id,
    );
  });

  it('counts for no other term, holder, target or configuration', () => {
    expect(ledger.findApproval(makeLease({ term: t(2) }), fencing(), config)).toBeUndefined();
    expect(ledger.findApproval(makeLease({ holder: cedar }), fencing(), config)).toBeUndefined();
    expect(ledger.findApproval(makeLease(), fencing({ candidate: cedar }), config)).toBeUndefined();
    expect(ledger.findApproval(makeLease(), fencing(), 'other')).toBeUndefined();
  });
});
