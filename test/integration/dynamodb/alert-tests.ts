import { expect, test } from 'vitest';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { alex, robin, sam } from '../../support/core.ts';
import { lossyClient, tableName, harness } from './harness.ts';

const [first, second] = ['0123abcd', '89abcdef'] as const;
const [id, other] = ['0a1b2c3d4e5f6071', '1716f5e4d3c2b1a0'] as const;

/** The whole fleet shares one item, so these steps run as one sequence. */
export const alertTests = (): void => {
  test('only the newest code counts, once, and the previous acknowledgement is kept until then', async () => {
    const tests = new AlertTests(harness);
    const unknown = { code: 'AlertTestUnknown' };
    const got = { code: first, atMs: 2, by: alex };
    expect(await tests.read()).toBeUndefined();
    await expect(tests.acknowledge(got)).rejects.toMatchObject(unknown);
    await tests.begin({ id, code: first, sentAtMs: 1, by: robin });
    expect(await tests.read()).toEqual({
      id,
      code: first,
      sentAtMs: 1,
      by: robin,
      unansweredSinceMs: 1,
    });
    await expect(tests.acknowledge({ ...got, code: second })).rejects.toMatchObject(unknown);
    expect(await tests.acknowledge(got)).toEqual(got);
    expect(await tests.acknowledge({ ...got, atMs: 3, by: sam })).toEqual(got);
    const relays = {
      chat: { kind: 'telegram', taken: false, how: 'refused it (status 401)', atMs: 3 },
    };
    expect([
      await tests.recordRelayResults(other, relays),
      await tests.recordRelayResults(id, relays),
    ]).toEqual([false, true]);
    expect(await tests.read()).toEqual({
      id,
      code: first,
      sentAtMs: 1,
      by: robin,
      acknowledged: got,
      relays,
    });
    await tests.begin({ id: other, code: second, sentAtMs: 4, by: robin });
    expect(await tests.read()).toEqual({
      id: other,
      code: second,
      sentAtMs: 4,
      by: robin,
      acknowledged: got,
      unansweredSinceMs: 4,
    });
    await tests.begin({ id: other, code: second, sentAtMs: 5, by: robin });
    expect(await tests.read()).toMatchObject({ sentAtMs: 5, unansweredSinceMs: 4 });
    await expect(tests.acknowledge({ ...got, atMs: 5 })).rejects.toMatchObject(unknown);
    expect(await tests.acknowledge({ code: second, atMs: 6, by: sam })).toEqual({
      code: second,
      atMs: 6,
      by: sam,
    });
    expect(await tests.read()).toEqual({
      id: other,
      code: second,
      sentAtMs: 5,
      by: robin,
      acknowledged: { code: second, atMs: 6, by: sam },
    });
  });
  test('an acknowledgement whose response was lost is not reported as refused', async () => {
    const tests = new AlertTests(harness);
    await tests.begin({ id, code: 'aaaaaaaa', sentAtMs: 7, by: robin });
    const { client, sent } = lossyClient(3);
    const got = { code: 'aaaaaaaa', atMs: 8, by: alex };
    expect(await new AlertTests({ client, table: tableName }).acknowledge(got)).toEqual(got);
    expect(sent()).toBe(2);
  });
};
