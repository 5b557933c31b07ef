import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg } from 'node:os';
import { dirname, join } from 'node:path';

/** Updates docs/contributing/benchmarks.md, where each benchmark owns the text between its two markers. */

const root = join(import.meta.dirname, '..');
const title = '# Benchmarks\n';

export const describeMachine = (): string =>
  `${availableParallelism()} × ${cpus()[0]?.model}, load average ${loadavg()[0]?.toFixed(1)}`;

/** Replaces the named section, or appends it if it is missing. */
export const replaceSection = (text: string, name: string, section: string): string => {
  const open = `<!-- ${name} -->`;
  const close = `<!-- /${name} -->`;
  const from = text.indexOf(open);
  const to = text.indexOf(close);
  const block = `${open}\n\n${section.trim()}\n\n${close}`;
  return from < 0 || to < from
    ? `${text.trimEnd()}\n\n${block}\n`
    : `${text.slice(0, from)}${block}${text.slice(to + close.length)}`;
};

export const writeSection = (name: string, section: string): void => {
  const page = join(root, 'docs/contributing/benchmarks.md');
  writeFileSync(
    page,
    replaceSection(existsSync(page) ? readFileSync(page, 'utf8') : title, name, section),
  );
};

/** Writes to docs/img. */
export const writePlot = (name: string, svg: string): void => {
  const file = join(root, 'docs', 'img', `${name}.svg`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, svg);
};
