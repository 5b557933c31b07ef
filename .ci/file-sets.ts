import { sourceFolders } from '../infra/build/freshness.ts';
import { projects } from '../vitest.config.ts';
import { recordFile } from './record.ts';

/** What the parts declare as their inputs. Each file that these files name counts too. */

export interface FileSet {
  /** Globs. Without them, every file. */
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  /** The part reads these files without running them, so what they name does not count. */
  readonly isText?: boolean;
}

const testsAndPages = ['**/*.test.ts', '**/__snapshots__/**', '**/*.md'];

/** Programs and their data, without the tests beside them. */
export const files = (...include: string[]): FileSet => ({ include, exclude: testsAndPages });

export const testsOf = (...names: string[]): FileSet[] =>
  names.flatMap((name) => {
    const project = projects.find(({ test }) => test?.name === name)?.test;
    if (!project) throw new Error(`vitest.config.ts has no project ${name}`);
    const { include, exclude, setupFiles = [] } = project;
    return [{ include, exclude }, { include: [setupFiles].flat() }];
  });

/** All that is built or started by its path. */
export const product: FileSet = files(
  ...sourceFolders.map((folder) => `${folder}/**`),
  '*.{yaml,toml}',
  'docs/*.json',
  'LICENSE',
);

/**
 * What the product's code reads at run time: units, scripts, templates and the workflow. A script
 * that a part starts is reached by its quoted path, and then its imports count too.
 */
export const productData: FileSet = {
  ...product,
  exclude: [...testsAndPages, '**/*.ts'],
  isText: true,
};

/** Recordings, samples of releases and programs in other languages, whose paths are computed. */
export const testData: FileSet = {
  include: ['test/**'],
  exclude: [...testsAndPages, '**/*.ts'],
  isText: true,
};

export const allCode: FileSet = { exclude: ['**/*.md', 'docs/img/**', recordFile], isText: true };
