import { readFileSync, statSync } from 'node:fs';
import { z } from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { decodeText, detectEncoding } from '../../../adapters/os/text-file.ts';
import { checkClaims, type Claim } from './claims.ts';
import { checkBundle, maxBundleLength } from '../../operations/bundle/format.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { verifyBundleJson } from './json.ts';

const hash = z.string().regex(/^[a-f0-9]{64}$/, 'expected the 64 digits that baton bundle printed');

/** A character takes at most four bytes in UTF-8. */
const maxFileBytes = 4 * maxBundleLength;

/** @throws BatonError InputInvalid if the file does not exist, or is larger than any bundle. */
const readBundleFile = (file: string): Buffer => {
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > maxFileBytes) {
      throw new Error(stats.isFile() ? `it has ${stats.size} bytes` : 'it is not a file');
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
 * Lists what a mail client or an editor has changed. No hash covers these, so the records are still
 * checked.
 */
const detectResave = (bytes: Buffer, text: string): string[] => [
  ...(detectEncoding(bytes) === 'utf-8' && bytes[0] !== 0xef
    ? []
    : ['its encoding or byte-order mark']),
  ...(bytes.includes('\r') ? ['its line ends'] : []),
  ...(text.endsWith('}\n') ? [] : ['the end of its last line']),
];

const stateLabels = { holds: 'holds', broken: 'BROKEN', unknown: 'unknown' } as const;
const formatClaim = ({ claim, state, sentence }: Claim): string =>
  `  ${stateLabels[state].padEnd(8)} ${claim.padEnd(14)} ${sentence}`;

const describeGuarantee = (expected: boolean | null): string[] => [
  ...(expected === true
    ? ['It proves that no record was changed, removed, moved or added since this hash was printed.']
    : [
        'It proves that the records agree with each other, and nothing more: anyone who can write the file can recompute every hash.',
      ]),
  'It does not prove who wrote it, nor that AWS and the nodes reported the truth.',
];

/**
 * `baton verify-bundle`: checks offline that a bundle is complete and consistent.
 * @throws BatonError InputInvalid.
 */
export const verifyBundle = (
  file: string,
  options: { readonly expect?: string },
): CommandResult<typeof verifyBundleJson> => {
  const expected =
    options.expect === undefined
      ? null
      : parseWith(hash, options.expect, { what: '--expect', code: 'InputInvalid' });
  const bytes = readBundleFile(file);
  const text = decodeText(bytes);
  const resaved = detectResave(bytes, text);
  const check = checkBundle(text.trimEnd().endsWith('}') ? `${text.trimEnd()}\n` : text);
  const emptyResult = {
    file,
    ok: false,
    broken: null,
    execution: null,
    records: 0,
    last: null,
    expected: null,
    claims: [],
  };
  if (!check.ok) {
    const where = check.line === null ? '' : `Line ${check.line}: `;
    return {
      lines: [`BROKEN: ${file} is not what was written.`, `  ${where}${check.why}.`],
      next: 'find another copy of it; trust nothing in this one',
      json: { ...emptyResult, broken: { line: check.line, why: check.why } },
      exitCode: exitCodes.bundleBroken,
    };
  }
  const { last } = check.head;
  const claims = checkClaims(check.records);
  const asExpected = expected === null ? null : expected === last;
  const ok = asExpected !== false && claims.every(({ state }) => state !== 'broken');
  const name = check.records.find(({ kind }) => kind === 'execution')?.content['execution'];
  const execution = typeof name === 'string' ? name : null;
  return {
    lines: [
      `${ok ? 'Sound' : 'BROKEN'}: ${check.records.length} records of ${execution ?? 'no execution'}, linked by their hashes.`,
      ...(asExpected === false
        ? [
            `  ${stateLabels.broken.padEnd(8)} ${'last hash'.padEnd(14)} It is ${last}, not the one that was expected.`,
          ]
        : []),
      ...claims.map(formatClaim),
      ...(resaved.length === 0
        ? []
        : [`The file was saved again, which changed ${resaved.join(' and ')}.`]),
      `Last hash: ${last}`,
      ...(ok ? describeGuarantee(asExpected) : []),
    ],
    next: ok ? null : 'find another copy of it; trust nothing in this one',
    json: {
      ...emptyResult,
      ok,
      execution,
      records: check.records.length,
      last,
      expected: asExpected,
      claims,
    },
    exitCode: ok ? exitCodes.done : exitCodes.bundleBroken,
  };
};
