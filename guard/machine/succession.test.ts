import { readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { t } from '../../test/support/core.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { openSuccession, type SuccessionHost } from './succession.ts';

const signing = {
  kind: 'signing',
  term: t(3),
  run: 'a',
  floor: { kind: 'slot', slot: 7 },
} as const;

const createHost = (job = 'restart') => {
  const configFile = join(tempDirForTest('config-'), 'hub-1.json');
  const configure = (changes: object) =>
    writeFileSync(configFile, JSON.stringify({ build: '1', chain: { rpc: 'a' }, ...changes }));
  configure({});
  const host = {
    folder: tempDirForTest('succession-'),
    configFile,
    guardUnit: 'baton-guard@restart.service',
    canAdopt: true,
    isClientActive: async () => true,
    stopClient: vi.fn(async () => undefined),
    run: async () => ({ exitCode: 0, stdout: `71 baton-guard@restart.service ${job} running\n` }),
  };
  return { host, configure };
};

test.each<[string, object, Partial<SuccessionHost>, boolean]>([
  ['another build', { build: '2' }, {}, true],
  ['other chain settings', { chain: { rpc: 'b' } }, {}, false],
  ['another table', { table: 'restored' }, {}, false],
  ['only the right to observe', {}, { canAdopt: false }, false],
  ['a client that is stopping', {}, { isClientActive: async () => false }, false],
])(
  'a guard with %s either inherits a signing client or stops it',
  async (_, file, next, inherits) => {
    const { host, configure } = createHost();
    (await openSuccession(host)).record(signing);
    configure(file);
    const { inherited } = await openSuccession({ ...host, ...next });
    expect([inherited, host.stopClient.mock.calls.length, readdirSync(host.folder)]).toEqual(
      inherits ? [signing, 0, ['signing']] : [null, 1, []],
    );
  },
);

test("an earlier release's record, which has no watermark, is inherited", async () => {
  const { host } = createHost();
  const earlier = { kind: 'signing', term: t(3), run: null } as const;
  (await openSuccession(host)).record(earlier);
  expect((await openSuccession(host)).inherited).toEqual(earlier);
});

test('a record that cannot be parsed stops the client', async () => {
  const { host } = createHost();
  writeFileSync(join(host.folder, 'signing'), '');
  expect((await openSuccession(host)).inherited).toBeNull();
  expect(host.stopClient).toHaveBeenCalledOnce();
});

test.each([
  ['restart', { build: '2' }, true],
  ['restart', { chain: {} }, false],
  ['stop', {}, false],
])('after a %s with the change %j there is a successor: %s', async (job, file, expected) => {
  const { host, configure } = createHost(job);
  const { hasSuccessor } = await openSuccession(host);
  configure(file);
  expect(await hasSuccessor()).toBe(expected);
});

test('a guard that has followed other keys leaves its client only to its own release', async () => {
  const { host } = createHost();
  const pinnedProgram = join(tempDirForTest('opt-'), 'current');
  symlinkSync(tempDirForTest('release-'), pinnedProgram);
  const { hasSuccessor } = await openSuccession({ ...host, pinnedProgram });
  expect(await hasSuccessor()).toBe(true);
  rmSync(pinnedProgram);
  symlinkSync(tempDirForTest('earlier-'), pinnedProgram);
  expect(await hasSuccessor()).toBe(false);
});
