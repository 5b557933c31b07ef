import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';

/**
 * Reads the files, commands and outputs of a guide, so that a test runs what the reader copies.
 *
 * - A file is a code block whose preceding line ends with its name: "… `validators.yaml`:".
 * - A step is an `sh` block. The `text` block that follows it, before any other block or heading,
 *   is the output of its last command.
 */

/** Text of the page, and what replaces it in the test. */
export type Substitutions = Readonly<Record<string, string>>;

export interface GuideStep {
  /** The whole block, for a shell. */
  readonly script: string;
  /** Its commands, with continuation lines joined and without comment lines. */
  readonly commands: readonly string[];
  /** Null if the page shows none. */
  readonly output: string | null;
}

interface Block {
  readonly heading: string;
  readonly fileName: string | null;
  readonly language: string;
  readonly body: string;
}

const headingOrBlock =
  /^#+ (?<heading>.+)$|^(?<indent> *)```(?<language>\w*)\n(?<body>[\s\S]*?)^\k<indent>```$/gm;

const parseBlocks = (markdown: string): Block[] => {
  const blocks: Block[] = [];
  let heading = '';
  for (const match of markdown.matchAll(headingOrBlock)) {
    const { indent = '', language = '', body, heading: title = '' } = match.groups ?? {};
    if (body === undefined) {
      heading = title;
      continue;
    }
    const [, name = null] = /`([^`\n]+)`:\n+$/.exec(markdown.slice(0, match.index)) ?? [];
    blocks.push({
      heading,
      fileName: language === 'sh' ? null : name,
      language,
      body: body.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
    });
  }
  return blocks;
};

export const splitCommands = (script: string): string[] =>
  script
    .replaceAll(/\s*\\\n\s*/g, ' ')
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.startsWith('#'));

const escapeRegExp = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');

export class Guide {
  readonly #markdown: string;
  readonly #blocks: readonly Block[];
  readonly #used = new Set<Block>();
  readonly #substitutions = new Map<string, string>();

  /** @param pages paths from the repository's root. They are read as one page. */
  static read(...pages: readonly string[]): Guide {
    return new Guide(pages.map((page) => readFileSync(join(root, page), 'utf8')).join('\n'));
  }

  constructor(markdown: string) {
    this.#markdown = markdown;
    this.#blocks = parseBlocks(markdown);
  }

  /**
   * Applies to all that is read afterwards, in one pass and longest text first.
   * @throws Error if the page does not contain a text.
   */
  substitute(substitutions: Substitutions): void {
    for (const [shown, actual] of Object.entries(substitutions)) {
      if (!this.#markdown.includes(shown)) throw new Error(`The guide does not contain ${shown}`);
      this.#substitutions.set(shown, actual);
    }
  }

  /** @throws Error unless exactly one block has that name, under `heading` if it is given. */
  file(name: string, heading?: string): string {
    const found = this.#blocks.filter(
      (block) => block.fileName === name && (heading === undefined || block.heading === heading),
    );
    const [block] = found;
    if (block === undefined || found.length > 1) {
      throw new Error(`The guide shows the file ${name} ${found.length} times, expected once`);
    }
    return this.#use(block);
  }

  /** The first block in that language under the heading. @throws Error if there is none. */
  block(heading: string, language: string): string {
    const found = this.#blocks.find((one) => one.heading === heading && one.language === language);
    if (found === undefined) throw new Error(`"${heading}" has no ${language} block`);
    return this.#use(found);
  }

  /** Every block in that language, under any heading. */
  blocksIn(language: string): string[] {
    return this.#blocks.filter((one) => one.language === language).map((one) => this.#use(one));
  }

  /** Every block between this heading and the next of any level. @throws Error if there is none. */
  blocks(heading: string): Pick<Block, 'language' | 'body'>[] {
    const blocks = this.#blocks.filter((block) => block.heading === heading);
    if (blocks.length === 0) throw new Error(`The guide has no blocks under "${heading}"`);
    return blocks.map((block) => ({ language: block.language, body: this.#use(block) }));
  }

  /** The steps between this heading and the next of any level. @throws Error if there is none. */
  steps(heading: string): GuideStep[] {
    const blocks = this.#blocks.filter((block) => block.heading === heading);
    const steps = blocks.flatMap((block, index) => {
      if (block.language !== 'sh') return [];
      const script = this.#use(block);
      const next = blocks[index + 1];
      const output = next?.language === 'text' ? this.#use(next) : null;
      return [{ script, commands: splitCommands(script), output }];
    });
    if (steps.length === 0) throw new Error(`The guide has no commands under "${heading}"`);
    return steps;
  }

  /** @throws Error if the heading has no such step. */
  step(heading: string, index = 0): GuideStep {
    const step = this.steps(heading)[index];
    if (step === undefined) throw new Error(`"${heading}" has no step ${index}`);
    return step;
  }

  /** The headings with a block that the test has not read. */
  listUnreadHeadings(): string[] {
    const unread = this.#blocks.filter((block) => !this.#used.has(block));
    return [...new Set(unread.map(({ heading }) => heading))];
  }

  #use(block: Block): string {
    this.#used.add(block);
    if (this.#substitutions.size === 0) return block.body;
    const texts = [...this.#substitutions.keys()].sort((a, b) => b.length - a.length);
    const pattern = new RegExp(texts.map(escapeRegExp).join('|'), 'g');
    return block.body.replaceAll(pattern, (shown) => this.#substitutions.get(shown) ?? shown);
  }
}

/** Hashes and numbers differ between runs, and with them the padding of a table. */
const normalize = (text: string): string =>
  text
    .replaceAll(/\b(?:0x)?[\da-f]{8,}\b/gi, '0')
    .replaceAll(/\d+(?:[.,]\d+)*/g, '0')
    .replaceAll(/\s+/g, ' ')
    .trim();

/**
 * Checks that the shown lines occur in the actual output, in order. `…` stands for omitted text.
 * Hashes, numbers and white space may differ, so assert a number that matters separately.
 * @returns the shown lines that were not found.
 */
export const findMissingLines = (shown: string, actual: string): string[] => {
  const text = normalize(actual);
  let position = 0;
  return shown.split('\n').filter((line) => {
    let end = position;
    for (const part of line.split('…').map(normalize)) {
      const start = text.indexOf(part, end);
      if (start < 0) return true;
      end = start + part.length;
    }
    position = end;
    return false;
  });
};
