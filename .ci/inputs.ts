import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, matchesGlob } from 'node:path';
import type { FileSet } from './file-sets.ts';
import type { CiPart } from './parts.ts';
import { recordFile, selectClientLines } from './record.ts';

/** The files that a part's result depends on, and their hash. */

/** They decide which programs a job runs, and whether it has passed. */
const sharedFiles = ['package.json', 'package-lock.json', '.npmrc', '.ci/run', '.ci/job.ts'];
const vitestFiles = ['vitest.config.ts', 'tsconfig.json'];

/** Null outside a git checkout. */
const git = (root: string, ...args: string[]): string[] | null => {
  const { status, stdout } = spawnSync('git', args, { cwd: root, maxBuffer: Infinity });
  return status === 0 ? stdout.toString().trim().split('\0').filter(Boolean) : null;
};

const findPaths = (code: string): string[] => {
  const joined = code.replace(/',\s+'/g, '/');
  return `${code}${joined}`.match(/(?<=['"`])[\w@./-]+\.\w+(?=['"`])/g) ?? [];
};

/** Every quoted path, which finds imports, started programs and `join(root, 'docs', 'a.json')` alike. */
const listQuotedPaths = (source: string): string[] => {
  const code = source.replace(/^import type [^;]*;/gm, '');
  // Many messages name a page, so one counts only in a statement that may read it.
  const reads = code.match(/\b(read|readFileSync|join)\([^;]*/g) ?? [];
  return [...findPaths(code).filter((path) => !path.endsWith('.md')), ...reads.flatMap(findPaths)];
};

/** Testing the fixed start and end first is many times faster than the glob. */
const createMatcher = (glob: string): ((file: string) => boolean) => {
  const pieces = glob.split(/\*\*\/?|[*?]|\{.*\}/);
  const start = pieces[0] ?? '';
  const end = pieces.at(-1) ?? '';
  return (file) => file.startsWith(start) && file.endsWith(end) && matchesGlob(file, glob);
};

/** The working tree at one moment, with the files that are not committed yet. */
export class Tree {
  readonly #root: string;
  readonly #files = new Map<string, { readonly hash: string; readonly code: string }>();
  readonly #matches = new Map<string, string[]>();
  readonly #references = new Map<string, string[]>();

  constructor(root: string) {
    this.#root = root;
    const names = git(root, 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
    for (const name of names ?? []) {
      const path = join(root, name);
      const stats = statSync(path, { throwIfNoEntry: false });
      if (!stats?.isFile()) continue;
      const bytes = readFileSync(path);
      const content = name === recordFile ? selectClientLines(bytes.toString()) : bytes;
      this.#files.set(name, {
        hash: `${hash('sha256', content)} ${stats.mode & 0o100}`,
        code: /\.(ts|m?js)$/.test(name) ? bytes.toString() : '',
      });
    }
  }

  match(glob: string): string[] {
    const files = this.#matches.get(glob) ?? [...this.#files.keys()].filter(createMatcher(glob));
    this.#matches.set(glob, files);
    return files;
  }

  #select({ include, exclude = [] }: FileSet): string[] {
    const excluded = new Set(exclude.flatMap((glob) => this.match(glob)));
    const files = include?.flatMap((glob) => this.match(glob)) ?? [...this.#files.keys()];
    return files.filter((file) => !excluded.has(file));
  }

  #listReferences(file: string): string[] {
    const references =
      this.#references.get(file) ??
      [...new Set(listQuotedPaths(this.#files.get(file)?.code ?? ''))]
        .flatMap((path) => [path, join(dirname(file), path)])
        .concat(join(dirname(file), '__snapshots__', `${basename(file)}.snap`))
        .filter((path) => this.#files.has(path));
    this.#references.set(file, references);
    return references;
  }

  listInputs({ inputs = [{}], jobs }: Pick<CiPart, 'inputs' | 'jobs'>): string[] {
    const reached = new Set(inputs.flatMap((set) => (set.isText ? [] : this.#select(set))));
    for (const file of reached) {
      for (const reference of this.#listReferences(file)) reached.add(reference);
    }
    const texts = inputs.flatMap((set) => (set.isText ? this.#select(set) : []));
    const settings = jobs.some(({ vitest }) => vitest) ? vitestFiles : [];
    return [...new Set([...reached, ...texts, ...sharedFiles, ...settings])].sort();
  }

  /** Null outside a git checkout, where nothing lists the files. */
  hashInputs(part: CiPart): string | null {
    if (this.#files.size === 0) return null;
    const jobs = part.jobs.map((job) => Object.entries(job).join());
    const files = this.listInputs(part).map((file) => [file, this.#files.get(file)?.hash]);
    return hash('sha256', JSON.stringify([jobs, part.needs, files])).slice(0, 16);
  }

  /** With `+changes` if the commit does not have the part's inputs. */
  describeCommit(part: CiPart): string {
    const [commit = 'none'] = git(this.#root, 'rev-parse', '--short=8', 'HEAD') ?? [];
    const inputs = new Set(this.listInputs(part));
    const isChanged = [
      ...(git(this.#root, 'diff', '-z', '--name-only', 'HEAD') ?? []),
      ...(git(this.#root, 'ls-files', '-z', '--others', '--exclude-standard') ?? []),
    ].some((file) => file !== recordFile && (inputs.has(file) || !this.#files.has(file)));
    return isChanged ? `${commit}+changes` : commit;
  }
}
