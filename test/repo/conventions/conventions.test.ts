import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';

/** Conventions that the linters do not check. The import rules are in .dependency-cruiser.js. */

const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)))
  .filter((file) => join(root, file) !== import.meta.filename);
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const sources = files.filter((file) => file.endsWith('.ts') && !file.endsWith('.d.ts'));
const nonTests = sources.filter((file) => !file.endsWith('.test.ts'));

const grep = (paths: readonly string[], pattern: RegExp): string[] =>
  paths.flatMap((file) =>
    read(file)
      .split('\n')
      .flatMap((line, index) =>
        pattern.test(line) ? [`${file}:${index + 1} ${line.trim().slice(0, 100)}`] : [],
      ),
  );

describe('layout', () => {
  test('the map in CONTRIBUTING.md names every top-level folder', () => {
    const folders = new Set(files.flatMap((file) => /^\w+\//.exec(file) ?? []));
    const map = read('CONTRIBUTING.md');
    expect([...folders].filter((folder) => !map.includes(`\`${folder}\``))).toEqual([]);
  });
  test("the safety kernel's README links to every file of the kernel", () => {
    const kernel = nonTests.filter((file) => file.startsWith('core/safety/'));
    const linked = [...read('core/safety/README.md').matchAll(/\]\(([^)#]+)/g)].map(
      ([, target = '']) => join('core/safety', target),
    );
    expect(kernel.filter((file) => !linked.includes(file))).toEqual([]);
    expect(linked.filter((file) => !existsSync(join(root, file)))).toEqual([]);
  });
  test('the IAM simulator, which is under the AGPL, is only a pinned development dependency', () => {
    const { dependencies, devDependencies } = JSON.parse(read('package.json')) as Record<
      string,
      Record<string, string>
    >;
    expect(
      Object.keys(dependencies ?? {}).filter((name) => name.startsWith('@cloud-copilot/')),
    ).toEqual([]);
    expect(devDependencies?.['@cloud-copilot/iam-simulate']).toMatch(/^\d+\.\d+\.\d+$/);
  });
});

describe('banned calls', () => {
  // The simulator replaces the clock and the random source, so all code must use those two.
  const simulated = nonTests.filter(
    (file) => file !== 'adapters/os/clock.ts' && !file.startsWith('test/'),
  );
  test('time comes from the Clock', () => {
    expect(
      grep(
        simulated,
        /\bDate\.now\(|\bnew Date\(\)|\bsetTimeout\(|\bsetInterval\(|\bAbortSignal\.timeout\(|\bprocess\.hrtime|\bperformance\.now\(|node:timers/,
      ),
    ).toEqual([]);
  });
  test('randomness comes from adapters/os/clock.ts', () => {
    expect(grep(simulated, /\bMath\.random\(|\brandomBytes\(|\brandomUUID\(/)).toEqual([]);
  });
  test('no table scan, transaction or TTL, except the scan of item names', () => {
    const exempt = /^(local|test\/safety\/fuzz)\/|^adapters\/aws\/stores\/item-names\.ts$/;
    expect(
      grep(
        nonTests.filter((file) => !exempt.test(file)),
        /\b(ScanCommand|TransactWriteItemsCommand|UpdateTimeToLiveCommand)\b/,
      ),
    ).toEqual([]);
  });
  test('no test or check is disabled', () => {
    expect(
      grep(
        sources,
        /\b(test|it|describe)\.(only|todo|skip)\(|@ts-ignore|@ts-nocheck|(es|ox)lint-disable(?!-next-line [\w@/-]+ -- )/,
      ),
    ).toEqual([]);
  });
  test('the lock file names no registry host', () => {
    expect(grep(['package-lock.json'], /"resolved": "http/)).toEqual([]);
  });
});
