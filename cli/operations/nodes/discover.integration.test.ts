import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { create } from 'tar';
import { expect, test } from 'vitest';
import { bundleGuardScript } from '../../../infra/build/bundle-guard.ts';
import { readScript } from '../../../infra/stack/documents.ts';
import { openLocalHost } from '../../../test/support/ssh.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { discoverNode } from './discover.ts';

const nothing = { id: null, units: [], unreadUnits: [] };
const realNode = `exec ${process.execPath} "$@"`;
const printing = (value: unknown): string => `console.log('${JSON.stringify(value)}')`;

/** A machine whose own Node is too old. */
const createMachine = () => {
  const root = tempDirForTest('discover-');
  const writeProgram = (path: string, script: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true, mode: 0o755 });
    writeFileSync(join(root, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  };
  writeProgram('bin/node', 'echo v18.19.0');
  writeProgram('package/bin/node', `${realNode}\n# ${randomBytes(100_000).toString('hex')}`);
  const env = { BATON_ROOT: root, PATH: `${root}/bin:/usr/bin:/bin` };
  const uploads: string[] = [];
  const discover = ({ guard = printing(nothing), bytes = Infinity, kind = 'systemd' } = {}) => {
    const ejected = {
      runtime: 'node-v24',
      discoveryScript: () => readScript('infra/scripts/discover.sh'),
      gzippedGuard: () => gzipSync(guard),
      nodeArchive: async (machine: string) => {
        uploads.push(machine);
        return (await buffer(create({ cwd: root, gzip: true }, ['package']))).subarray(0, bytes);
      },
    };
    return discoverNode(openLocalHost({ env }), { kind }, { ejected, progress: () => undefined });
  };
  const listLeft = () => readdirSync(join(root, 'opt/baton'), { recursive: true }).sort();
  return { root, writeProgram, uploads, discover, listLeft };
};

const onlyNode = ['.lock', '.node-v24', '.node-v24/node'];
const failure = { code: 'SetupFailed' };

test('the bundled guard runs on the machine’s own Node, and nothing is written', async () => {
  const { root, writeProgram, discover } = createMachine();
  writeProgram('bin/node', realNode);
  writeProgram('bin/systemctl', 'exit 1');
  await bundleGuardScript(join(root, 'guard.mjs'));
  const guard = readFileSync(join(root, 'guard.mjs'), 'utf8');
  expect(await discover({ guard })).toMatchObject({ units: [] });
  // A silent systemd is not a machine without units.
  await expect(discover({ guard, kind: 'near' })).rejects.toThrow('systemd');
  expect(existsSync(join(root, 'opt'))).toBe(false);
});

test.each(['x86_64', 'aarch64'])('a machine of type %s gets its Node once', async (machine) => {
  const { writeProgram, discover, uploads, listLeft } = createMachine();
  writeProgram('bin/uname', `echo ${machine}`);
  expect([await discover(), await discover()]).toEqual([nothing, nothing]);
  expect(uploads).toEqual([machine]);
  expect(listLeft()).toEqual(onlyNode);
});

test.each(['bin', 'bin/node'])('Node is not run if others may write to %s', async (path) => {
  const { root, writeProgram, discover } = createMachine();
  writeProgram('bin/node', `touch ${root}/ran; ${realNode}`);
  chmodSync(join(root, path), 0o775);
  expect(await discover()).toEqual(nothing);
  expect(existsSync(join(root, 'ran'))).toBe(false);
});

test('Node is not put below a folder to which others may write', async () => {
  const { root, discover } = createMachine();
  mkdirSync(join(root, 'opt'));
  chmodSync(join(root, 'opt'), 0o777);
  await expect(discover()).rejects.toMatchObject(failure);
  expect(readdirSync(join(root, 'opt'))).toEqual([]);
});

test('an upload that is cut short is removed, and so is what a killed one has left', async () => {
  const { writeProgram, discover, listLeft } = createMachine();
  await expect(discover({ bytes: 60_000 })).rejects.toMatchObject(failure);
  expect(listLeft()).toEqual(['.lock']);
  writeProgram('opt/baton/.job/package/bin/node', '');
  expect(await discover()).toEqual(nothing);
  expect(listLeft()).toEqual(onlyNode);
});

test('a Node that does not run there is not kept', async () => {
  const { writeProgram, discover, listLeft } = createMachine();
  writeProgram('package/bin/node', 'exit 126');
  await expect(discover()).rejects.toMatchObject(failure);
  expect(listLeft()).toEqual(['.lock']);
});

test('only the named fields of a valid reply are accepted', async () => {
  const { discover } = createMachine();
  expect(await discover({ guard: printing({ ...nothing, other: 1 }) })).toEqual(nothing);
  await expect(discover({ guard: printing({ ...nothing, id: 'x' }) })).rejects.toMatchObject(
    failure,
  );
});
