import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { keysIn } from '../../test/safety/sim/cloud/clients.ts';
import { AgedWorld, getMoveIds } from '../../test/support/aws/aged-world.ts';
import { amber, makeLease, robin, t, v } from '../../test/support/core.ts';
import { keptDays } from './prune-items.ts';

const listTerms = ({ kms }: AgedWorld): number[] =>
  kms.grants.map(({ context }) => Number(context['term']));
const listNames = ({ table }: AgedWorld): string[] => [...table.items.keys()].sort();

const afterMoves = async (...terms: number[]): Promise<AgedWorld> => {
  const world = new AgedWorld();
  for (const term of terms) await world.move(term);
  return world;
};

describe('grants', () => {
  test("of 300 moves shrink to the holder's and the members', which still open", async () => {
    const world = new AgedWorld();
    const member = await world.release(1);
    const former = await world.release(2);
    for (let term = 3; term <= 300; term += 1) await world.release(term);
    const holder = await world.move(301);
    await world.pruneAfter(0);
    expect(listTerms(world)).toEqual([1, 301]);
    for (const sealed of [member, holder]) expect(String(await world.open(sealed))).toBe('key');
    await expect(world.open(former)).rejects.toMatchObject({ code: 'KeyServiceFailed' });
  });

  test.each<[string, Partial<Lease>, number[]]>([
    ['the holder is being fenced', { phase: 'FENCING', term: t(5), releasedTerm: t(3) }, [3, 4]],
    ['a release is under way', { phase: 'FENCED', term: t(4), releasedTerm: t(3) }, [3, 4]],
    ['the table was restored', { term: t(2), releasedTerm: t(2) }, [2, 3, 4]],
    ['the lease is malformed', { term: t(4), releasedTerm: t(4), version: -1 }, [2, 3, 4]],
  ])('that may be needed stay when %s', async (_, changes, kept) => {
    const world = await afterMoves(2, 3, 4);
    world.table.put(itemKeys.lease(v), { ...makeLease(), ...changes });
    await world.pruneAfter(0);
    expect(listTerms(world)).toEqual(kept);
  });

  test('stay if there is no lease', async () => {
    const world = await afterMoves(2, 3);
    world.table.delete(itemKeys.lease(v));
    await world.pruneAfter(0);
    expect(listTerms(world)).toEqual([2, 3]);
  });

  test('that Baton did not create stay', async () => {
    const world = await afterMoves(3);
    const Constraints = { EncryptionContextEquals: { validator: v, node: amber, term: '2' } };
    const grant = { Name: 'own', GranteePrincipal: robin, Constraints };
    world.kms.serve('CreateGrant', grant, { arn: 'custodian' });
    await world.pruneAfter(0);
    expect(listTerms(world)).toEqual([3, 2]);
  });
});

describe('items', () => {
  const expire = async (world: AgedWorld): Promise<string[]> => {
    await world.pruneAfter(0);
    await world.pruneAfter(keptDays);
    return listNames(world).filter((name) => !name.startsWith('stamp#'));
  };

  test('stop growing in number', async () => {
    const world = new AgedWorld();
    const counts = [];
    for (let month = 1; month <= 12; month += 1) {
      await world.move(month + 1);
      await world.pruneAfter(30);
      counts.push(world.table.items.size);
    }
    expect(new Set(counts.slice(keptDays / 30)).size).toBe(1);
  });

  test('stay for their whole time, and then only those of the latest move do', async () => {
    const world = await afterMoves(2, 3, 4);
    await world.pruneAfter(0);
    const stamped = listNames(world);
    await world.pruneAfter(keptDays - 1);
    expect(listNames(world)).toEqual(stamped);
    expect(await expire(world)).toEqual(await expire(await afterMoves(4)));
    expect(await world.stores.approvals.findOpen(v)).toMatchObject({ id: getMoveIds(4).request });
    expect(await world.records.readFenceIntent(v, t(4))).toBeDefined();
  });

  test('of a drained machine and of an open incident stay', async () => {
    const world = await afterMoves(2, 3, 4);
    const [drained, lost] = [getMoveIds(2), getMoveIds(3)];
    await world.keepDrain(2);
    const open = [{ machine: amber, id: lost.incident, openedMs: 1 }];
    world.table.put('watch##machines#home', { version: 1, open });
    const ids = [drained.list, drained.request, lost.incident, lost.request];
    const needed = listNames(world).filter((name) => ids.some((id) => name.includes(id)));
    expect(await expire(world)).toEqual(expect.arrayContaining(needed));
  });

  test('that only share a prefix with those of a move stay', async () => {
    const world = await afterMoves(9);
    const names = [
      itemKeys.powerCut(v, amber),
      itemKeys.guardStart(v, amber),
      itemKeys.server('2'),
      itemKeys.slack(''),
      `looks#${'a'.repeat(32)}#heads`,
    ];
    for (const name of names) world.table.put(name, {});
    expect(await expire(world)).toEqual(expect.arrayContaining(names));
  });

  test('that something else has deleted leave no stamp', async () => {
    const world = await afterMoves(2);
    const name = itemKeys.slack('move-2');
    await world.pruneAfter(0);
    world.table.delete(name);
    await world.pruneAfter(1);
    expect(listNames(world).filter((other) => other.endsWith(name))).toEqual([]);
  });

  test('of an approval cannot be answered again once they are deleted', async () => {
    const world = await afterMoves(2, 3);
    await expire(world);
    const decision = { by: robin, answer: 'approve', atMs: 1 } as const;
    await expect(
      world.stores.approvals.decide(getMoveIds(2).request, decision),
    ).rejects.toMatchObject({ code: 'ApprovalUnknown' });
  });

  test.each([
    'ListGrants',
    'Scan',
    'DeleteItem',
    itemKeys.drains(),
    itemKeys.approvals(v),
    itemKeys.approval(getMoveIds(2).request),
  ])('end up the same after a run in which %s fails', async (failing) => {
    const world = await afterMoves(2, 3);
    await world.pruneAfter(0);
    world.onCall = ({ action, input }) => {
      if ([action, ...keysIn(input)].includes(failing)) throw new Error('socket hang up');
    };
    await expect(world.pruneAfter(keptDays)).rejects.toBeInstanceOf(Error);
    world.onCall = () => undefined;
    expect(await expire(world)).toEqual(await expire(await afterMoves(3)));
  });
});
