import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The last result of each part, as one line of a committed file. Only the runner writes it. */

export const recordFile = '.ci/record.tsv';

export interface PartRecord {
  readonly part: string;
  /** The hash of its inputs. */
  readonly inputs: string;
  readonly commit: string;
  /** The real clients that it ran, each as `NAME VERSION`. */
  readonly clients: readonly string[];
  /** `passed` or `failed`. New seeds that fail have two results: `safety passed, liveness failed`. */
  readonly result: string;
  readonly seconds: number;
}

const header = ['part', 'inputs', 'commit', 'clients', 'result', 'seconds'].join('\t');
const noClients = '-';
const linePattern = /^([\w-]+)\t([0-9a-f]{16})\t(\S+)\t([^\t]+)\t([^\t]+)\t(\d+)$/;

const formatLine = ({ part, inputs, commit, clients, result, seconds }: PartRecord): string =>
  [part, inputs, commit, clients.join(', ') || noClients, result, seconds].join('\t');

const parseLine = (line: string): PartRecord | null => {
  const match = linePattern.exec(line);
  if (!match) return null;
  const [, part = '', inputs = '', commit = '', named = '', result = '', seconds] = match;
  const clients = named === noClients ? [] : named.split(', ');
  return { part, inputs, commit, clients, result, seconds: Number(seconds) };
};

/** A part whose line is damaged, or that has two after a merge, has no record. */
const parseRecord = (text: string): PartRecord[] => {
  const entries = text.split(/\r?\n/).flatMap((line) => parseLine(line) ?? []);
  const groups = Map.groupBy(entries, ({ part }) => part);
  return [...groups.values()].filter((group) => group.length === 1).flat();
};

export const readRecord = (root: string): Map<string, PartRecord> => {
  const file = join(root, recordFile);
  const entries = existsSync(file) ? parseRecord(readFileSync(file, 'utf8')) : [];
  return new Map(entries.map((entry) => [entry.part, entry]));
};

/** @param parts the names of all parts, in order. The line of any other is dropped. */
export const updateRecord = (root: string, entry: PartRecord, parts: readonly string[]): void => {
  const record = readRecord(root).set(entry.part, entry);
  const lines = parts.flatMap((part) => record.get(part) ?? []).map(formatLine);
  // Not in .cache, which may be another file system.
  const temporary = join(root, `${recordFile}.${process.pid}`);
  writeFileSync(temporary, `${[header, ...lines].join('\n')}\n`);
  renameSync(temporary, join(root, recordFile));
};

/** The manual's tables of tested clients show the results of these parts. */
export const isClientPart = (part: string): boolean => part.startsWith('life-');

/** Only these lines are an input, or the tests of the manual would outdate their own result. */
export const selectClientLines = (text: string): string =>
  parseRecord(text)
    .filter(({ part }) => isClientPart(part))
    .map(formatLine)
    .join('\n');
