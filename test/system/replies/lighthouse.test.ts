import { expect, test } from 'vitest';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { listBlindChecks } from '../../../core/health/summary.ts';
import { readRecording, watchRecorded } from './replay.ts';

/**
 * Lighthouse 7 on Sepolia. Another monitor made the recording, so `derive` rearranges its replies
 * for the routes that only Baton uses. It has nothing about the sync committee.
 */

const head = 7_688_028;
const replies = JSON.parse(readRecording('sepolia-lighthouse-7.json')) as Partial<
  Record<string, { status: number; body: { data: unknown } }>
>;

interface Committee {
  readonly index: string;
  readonly slot: string;
  readonly validators: readonly string[];
}

const getData = (path: string): unknown => replies[path]?.body.data;
const getHeader = (id: number | string) =>
  (getData(`/eth/v1/beacon/headers/${id}`) as { header: { message: { slot: string } } }).header
    .message;
const getCommittees = (slot: number) =>
  (getData(`/eth/v1/beacon/states/${slot}/committees?slot=${slot}`) ?? []) as Committee[];
const keys = getData('/eth/v1/beacon/states/7688000/validators') as {
  index: string;
  validator: { pubkey: string };
}[];

const listDuties = (epoch: number): { validator_index: string }[] =>
  Array.from({ length: 32 }, (_, offset) => getCommittees(epoch * 32 + offset))
    .flat()
    .flatMap(({ index, slot, validators }) =>
      validators.map((member, position) => ({
        validator_index: member,
        committee_index: index,
        committee_length: String(validators.length),
        validator_committee_index: String(position),
        slot,
      })),
    );

const derive = ({ pathname, searchParams }: URL, body: unknown): unknown => {
  const [, route, id] = /([a-z_]+)(?:\/(\d+))?$/.exec(pathname) ?? [];
  switch (route) {
    case 'health':
      return {};
    case 'syncing':
      return { head_slot: String(head), sync_distance: '0', is_syncing: false };
    case 'finality_checkpoints': {
      // The finalized header was recorded one epoch before the head's.
      const epoch = Number(getHeader('finalized').slot) / 32 + 1;
      return {
        finalized: { epoch: String(epoch) },
        current_justified: { epoch: String(epoch + 1) },
      };
    }
    case 'validators': {
      const ids = searchParams.getAll('id');
      return keys.filter(
        ({ index, validator }) => ids.includes(index) || ids.includes(validator.pubkey),
      );
    }
    case 'committees':
      return getCommittees(Number(searchParams.get('slot')));
    case 'attester':
      return listDuties(Number(id)).filter((duty) =>
        (body as string[]).includes(duty.validator_index),
      );
    case 'blocks': {
      const attestations = getData(`${pathname}/attestations`);
      return attestations && { message: { ...getHeader(Number(id)), body: { attestations } } };
    }
    default:
      return undefined;
  }
};

const request: HttpRequest = async (url, { body }) => {
  const recorded = replies[url.pathname];
  if (recorded) return { status: recorded.status, text: JSON.stringify(recorded.body) };
  const data = derive(url, body);
  return { status: data === undefined ? 404 : 200, text: JSON.stringify({ data }) };
};

const watch = (validator: string) =>
  watchRecorded(request, { kind: 'ethereum', validator, nowMs: 0 });

test('a healthy key signs, and only the check that was not recorded is unknown', async () => {
  const health = await watch('5');
  expect(health).toMatchObject({
    probe: { observation: 'signing', lastSigned: 7_688_019 },
    status: 'active',
    conditions: [],
    duties: { attestation: { done: 2, missed: 0 } },
  });
  expect(health.gauges['rewardsRatio']).toBeCloseTo(1, 1);
  expect(listBlindChecks(health.checks)).toMatchObject([{ name: 'sync' }]);
});

test.each(['1979', '1985'])('key %s has stopped', async (validator) => {
  expect(await watch(validator)).toMatchObject({
    probe: { observation: 'failing' },
    level: 'critical',
    conditions: [{ type: 'MissingDuties' }],
    duties: { attestation: { done: 0, missed: 2 } },
  });
});

test('a stopped key among healthy ones is named, and is no reason to move', async () => {
  const { probe, conditions } = await watch('5-9,1985');
  expect(probe.observation).toBe('signing');
  expect(conditions).toMatchObject([{ type: 'MissingDuties', severity: 'warning' }]);
  expect(conditions[0]?.message).toContain('1985');
});

test('a key that has exited has no duties', async () => {
  expect(await watch('1000')).toMatchObject({
    probe: { noDuty: 'inactive' },
    status: 'exited',
    conditions: [{ type: 'NotInSet', severity: 'info' }],
  });
});
