import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import ts from 'typescript';
import { describe, expect, test } from 'vitest';

/** Walks the tree and holds layout, names, banned calls and the inward dependency rule. */

const root = join(import.meta.dirname, '..', '..', '..');
const tracked = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const folderOf = (file: string): string => file.split('/')[0] ?? '';
const sources = tracked.filter((file) => file.endsWith('.ts') && !file.endsWith('.d.ts'));
const shipped = sources.filter((file) => !file.endsWith('.test.ts'));

const folders = [
  'core',
  'chains',
  'functions',
  'readers',
  'statemachines',
  'documents',
  'templates',
  'aws',
  'console',
  'relay',
  'power',
  'guard',
  'cli',
  'local',
  'runtime',
  'test',
  'bench',
  'docs',
  '.ci',
];
const topFiles = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.source.json',
  'README.md',
  'CHANGELOG.md',
  'LICENSE',
  '.npmrc',
  '.gitignore',
  '.git-blame-ignore-revs',
  'eslint.config.js',
  '.prettierrc.json',
  '.prettierignore',
  'vitest.config.ts',
  'validators.example.yaml',
  'template.yaml',
  'samconfig.toml',
];

/** What each folder may import, besides itself. `test` and tests may import everything. */
const inward: Record<string, readonly string[]> = {
  core: [],
  runtime: ['core'],
  chains: ['core', 'runtime'],
  aws: ['core', 'runtime'],
  console: ['core'],
  relay: ['core', 'runtime'],
  // How the public internet is told from the inside, and how webhooks are signed.
  power: ['core', 'runtime', 'relay'],
  readers: ['core', 'runtime', 'chains', 'aws'],
  functions: ['readers', 'core', 'runtime', 'chains', 'aws', 'console', 'relay', 'power'],
  guard: ['core', 'runtime', 'chains', 'aws'],
  cli: ['readers', 'core', 'runtime', 'chains', 'aws', 'console', 'functions', 'local'],
  local: ['core', 'runtime', 'chains', 'aws', 'console', 'functions', 'guard', 'cli'],
  bench: [
    'core',
    'runtime',
    'chains',
    'aws',
    'cli',
    'console',
    'functions',
    'guard',
    'local',
    'test',
  ],
};
/**
 * Rooms of a folder, from the bottom up. A room imports only from itself and those before it. '' is
 * the folder's own files.
 */
const rooms: Record<string, readonly string[]> = {
  core: ['safety', '', 'config', 'guard', 'watch', 'people', 'slack', 'failover', 'fleet', 'view'],
  functions: ['', 'between-calls', 'frame', 'watch', 'people', 'failover', 'drills'],
};
const roomOf = (file: string): string => dirname(file).split('/')[1] ?? '';
const mayUseSdk = ['aws', 'guard', 'cli', 'local', 'test', 'bench'];

interface Import {
  readonly file: string;
  readonly from: string;
}
const importsOf = (file: string): Import[] =>
  ts
    .preProcessFile(read(file), true, true)
    .importedFiles.map(({ fileName }) => ({ file, from: fileName }));

/** The files of this tree that each file imports. */
const graph = new Map(
  shipped.map((file) => [
    file,
    importsOf(file)
      .filter(({ from }) => from.startsWith('.'))
      .map(({ from }) => join(dirname(file), from)),
  ]),
);
const edges = [...graph].flatMap(([file, targets]) => targets.map((target) => ({ file, target })));

const matches = (files: readonly string[], pattern: RegExp): string[] =>
  files.flatMap((file) =>
    read(file)
      .split('\n')
      .flatMap((line, index) =>
        pattern.test(line) ? [`${file}:${index + 1} ${line.trim().slice(0, 100)}`] : [],
      ),
  );

describe('layout', () => {
  test('every file lies in a folder of the design or is a known top file', () => {
    expect(
      tracked.filter((file) =>
        file.includes('/') ? !folders.includes(folderOf(file)) : !topFiles.includes(file),
      ),
    ).toEqual([]);
  });
  test('dependencies point inward', () => {
    const wrong = shipped.flatMap(importsOf).filter(({ file, from }) => {
      const allowed = inward[folderOf(file)];
      if (!from.startsWith('.') || allowed === undefined) return false;
      const target = folderOf(normalize(join(dirname(file), from)));
      return target !== folderOf(file) && !allowed.includes(target);
    });
    expect(wrong).toEqual([]);
  });
  test.each(Object.entries(rooms))(
    'no import runs upward between the rooms of %s',
    (folder, order) => {
      expect(
        shipped.filter((file) => folderOf(file) === folder && !order.includes(roomOf(file))),
      ).toEqual([]);
      const within = edges.filter(
        ({ file, target }) => folderOf(file) === folder && folderOf(target) === folder,
      );
      expect(
        within.filter(
          ({ file, target }) => order.indexOf(roomOf(target)) > order.indexOf(roomOf(file)),
        ),
      ).toEqual([]);
    },
  );
  test('no two files import each other', () => {
    expect(
      edges.filter(({ file, target }) => file < target && graph.get(target)?.includes(file)),
    ).toEqual([]);
  });
  test('no folder is a catch-all', () => {
    expect(
      tracked.filter((file) => /(^|\/)(shared|common|utils?|helpers|misc|lib)\//.test(file)),
    ).toEqual([]);
  });
  test('the safety kernel imports only itself and zod, and its README lists every file', () => {
    const kernel = shipped.filter((file) => file.startsWith('core/safety/'));
    expect(
      kernel.flatMap(importsOf).filter(({ from }) => !from.startsWith('./') && from !== 'zod'),
    ).toEqual([]);
    const list = read('core/safety/README.md');
    const linked = [...list.matchAll(/\]\(([^)#]+)/g)].map(([, to = '']) =>
      join('core/safety', to),
    );
    expect(kernel.filter((file) => !linked.includes(file))).toEqual([]);
    expect(linked.filter((file) => !existsSync(join(root, file)))).toEqual([]);
  });
  test("the README's map names every folder and room", () => {
    const inner = Object.entries(rooms).flatMap(([folder, order]) =>
      order.map((room) => join(folder, room)),
    );
    expect(
      [...folders, ...inner].filter((folder) => !read('README.md').includes(`\`${folder}/\``)),
    ).toEqual([]);
  });
  test('one name is one type', () => {
    const names = shipped
      .filter((file) => !['test', 'bench'].includes(folderOf(file)))
      .flatMap((file) =>
        [...read(file).matchAll(/^(?:export )?(?:interface|type|class) (\w+)/gm)].map(
          ([, name]) => name,
        ),
      );
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  });
  test('core imports only itself, zod and node:crypto', () => {
    const wrong = shipped
      .filter((file) => folderOf(file) === 'core')
      .flatMap(importsOf)
      .filter(({ from }) => !from.startsWith('.') && from !== 'zod' && from !== 'node:crypto');
    expect(wrong).toEqual([]);
  });
  test('only the adapters, the guard and the command line import an SDK', () => {
    const wrong = sources
      .flatMap(importsOf)
      .filter(
        ({ file, from }) =>
          from.startsWith('@aws-sdk/') &&
          !mayUseSdk.includes(folderOf(file)) &&
          !file.endsWith('.test.ts'),
      );
    expect(wrong).toEqual([]);
  });
  test('what judges policies is under the AGPL: no code but its own tests imports it, and nothing ships it', () => {
    const users = sources
      .flatMap(importsOf)
      .filter(({ from }) => from.startsWith('@cloud-copilot/'));
    expect(users.filter(({ file }) => !file.startsWith('test/infra/iam/'))).toEqual([]);
    const { dependencies, devDependencies } = JSON.parse(read('package.json')) as Record<
      string,
      Record<string, string>
    >;
    expect(
      Object.keys(dependencies ?? {}).filter((name) => name.startsWith('@cloud-copilot/')),
    ).toEqual([]);
    expect(devDependencies?.['@cloud-copilot/iam-simulate']).toMatch(/^\d+\.\d+\.\d+$/);
  });
  test('of the command line, only its entry point reaches the local cloud', () => {
    const wrong = shipped
      .flatMap(importsOf)
      .filter(
        ({ file, from }) =>
          folderOf(normalize(join(dirname(file), from))) === 'local' &&
          folderOf(file) === 'cli' &&
          file !== 'cli/baton.ts',
      );
    expect(wrong).toEqual([]);
  });
});

describe('lines', () => {
  test('a text that the formatter cannot break has at most 160 characters', () => {
    expect(matches(sources, /^.{161,}$/)).toEqual([]);
  });
});

describe('banned calls', () => {
  const timed = shipped.filter(
    (file) => file !== 'adapters/os/clock.ts' && folderOf(file) !== 'test',
  );
  test('time comes from the Clock', () => {
    expect(
      matches(
        timed,
        /\bDate\.now\(|\bnew Date\(\)|\bsetTimeout\(|\bsetInterval\(|\bAbortSignal\.timeout\(|\bprocess\.hrtime|\bperformance\.now\(|node:timers/,
      ),
    ).toEqual([]);
  });
  test('randomness comes from adapters/os/clock.ts', () => {
    expect(matches(timed, /\bMath\.random\(|\brandomBytes\(|\brandomUUID\(/)).toEqual([]);
  });
  test('no table scan, transaction or TTL, except the scan that admits a key', () => {
    expect(
      matches(
        shipped.filter((file) => !/^(local|test\/fuzz)\/|^aws\/key-claims\.ts$/.test(file)),
        /\b(ScanCommand|TransactWriteItemsCommand|UpdateTimeToLiveCommand)\b/,
      ),
    ).toEqual([]);
  });
  test('no disabled test and no switched-off check', () => {
    expect(
      matches(
        sources.filter((file) => !file.startsWith('test/repo/conventions/')),
        /\b(test|it|describe)\.(only|todo|skip)\(|@ts-ignore|@ts-nocheck|eslint-disable(?!-next-line [\w@/-]+ -- )/,
      ),
    ).toEqual([]);
  });
  test('nothing names a machine path or a registry host', () => {
    const texts = tracked.filter(
      (file) => !file.startsWith('test/repo/conventions/') && !/\.(png|ico)$/.test(file),
    );
    expect(
      matches(texts, /\/work\/(main|shared|\.library)|\/tmp\/bash_jobs|"resolved": "http/),
    ).toEqual([]);
  });
});
