import { readFileSync, statSync } from 'node:fs';
import { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import { decodeText, encodingOf } from '../../adapters/os/text-file.ts';
import { claimsOf, type Claim } from '../bundle/claims.ts';
import { checkBundle, longestBundle } from '../bundle/format.ts';
import { exitCodes } from '../exit-codes.ts';
import type { CommandResult } from '../output.ts';

const hash = z.string().regex(/^[a-f0-9]{64}$/, 'expected the 64 digits that baton bundle printed');

/** A character of UTF-8 takes at most four bytes. */
const largest = 4 * longestBundle;

/** @throws BatonError InputInvalid when there is no such file, or it is larger than any bundle. */
const read = (file: string): Buffer => {
  try {
    const found = statSync(file);
    if (!found.isFile() || found.size > largest) {
      throw new Error(found.isFile() ? `it has ${found.size} bytes` : 'it is not a file');
    }
    return readFileSync(file);
  } catch (cause) {
    throw new BatonError('InputInvalid', `${file} cannot be read: ${(cause as Error).message}`, {
      cause,
      field: 'FILE',
      fix: 'Give the file that baton bundle wrote.',
    });
  }
};

/**
 * What a mail client or an editor changed. No hash covers these, so the records are still judged.
 */
const resavedIn = (bytes: Buffer, text: string): string[] => [
  ...(encodingOf(bytes) === 'utf-8' && bytes[0] !== 0xef
    ? []
    : ['its encoding or byte-order mark']),
  ...(bytes.includes('\r') ? ['its line ends'] : []),
  ...(text.endsWith('}\n') ? [] : ['the end of its last line']),
];

const words = { holds: 'holds', broken: 'BROKEN', unknown: 'unknown' } as const;
const lineOf = ({ claim, state, sentence }: Claim): string =>
  `  ${words[state].padEnd(8)} ${claim.padEnd(14)} ${sentence}`;

const meaning = (expected: boolean | null): string[] => [
  ...(expected === true
    ? ['It proves that no record was changed, removed, moved or added since this hash was printed.']
    : [
        'It proves that the records agree with each other, and nothing more: anyone who can write the file can recompute every hash.',
      ]),
  'It does not prove who wrote it, nor that AWS and the nodes reported the truth.',
];

/**
 * Whether a bundle is whole and agrees with itself. Asks nobody: it needs the file alone.
 * @throws BatonError InputInvalid.
 */
export const verifyBundle = (
  file: string,
  options: { readonly expect?: string },
): CommandResult<'verify-bundle'> => {
  const expected =
    options.expect === undefined
      ? null
      : parseWith(hash, options.expect, { what: '--expect', code: 'InputInvalid' });
  const bytes = read(file);
  const text = decodeText(bytes);
  const resaved = resavedIn(bytes, text);
  const found = checkBundle(text.trimEnd().endsWith('}') ? `${text.trimEnd()}\n` : text);
  const nothing = {
    file,
    ok: false,
    broken: null,
    execution: null,
    records: 0,
    last: null,
    expected: null,
    claims: [],
  };
  if (!found.ok) {
    const where = found.line === null ? '' : `Line ${found.line}: `;
    return {
      lines: [
        `BROKEN: ${file} is not what was written.`,
        `  ${where}${found.why}.`,
        '  next: find another copy of it; trust nothing in this one',
      ],
      json: { ...nothing, broken: { line: found.line, why: found.why } },
      exitCode: exitCodes.bundleBroken,
    };
  }
  const { last } = found.head;
  const claims = claimsOf(found.records);
  const asExpected = expected === null ? null : expected === last;
  const ok = asExpected !== false && claims.every(({ state }) => state !== 'broken');
  const name = found.records.find(({ kind }) => kind === 'execution')?.content['execution'];
  const execution = typeof name === 'string' ? name : null;
  return {
    lines: [
      `${ok ? 'Sound' : 'BROKEN'}: ${found.records.length} records of ${execution ?? 'no execution'}, chained to the last.`,
      ...(asExpected === false
        ? [
            `  ${words.broken.padEnd(8)} ${'last hash'.padEnd(14)} It is ${last}, not the one that was expected.`,
          ]
        : []),
      ...claims.map(lineOf),
      ...(resaved.length === 0
        ? []
        : [`The file was saved again, which changed ${resaved.join(' and ')}.`]),
      `Last hash: ${last}`,
      ...(ok
        ? meaning(asExpected)
        : ['  next: find another copy of it; trust nothing in this one']),
    ],
    json: {
      ...nothing,
      ok,
      execution,
      records: found.records.length,
      last,
      expected: asExpected,
      claims,
    },
    exitCode: ok ? exitCodes.done : exitCodes.bundleBroken,
  };
};
