import { checkClaims } from '../../../../cli/commands/verify-bundle/claims.ts';
import {
  formatBundle,
  checkBundle,
  withoutSecrets,
  type BundleRecord,
} from '../../../../cli/operations/bundle/format.ts';
import { randomLease, randomReport } from '../examples.ts';
import { mutate, mutateText, noise, type Plain } from '../mutate.ts';
import type { Random } from '../random.ts';
import { canary, ensure, ensureEqual, target } from '../target.ts';

/**
 * Fuzzes a bundle's text. Accepted text must be exactly the canonical form of its records, and
 * every claim must get a result.
 */

const kinds = [
  'bundle',
  'execution',
  'input',
  'plan',
  'config',
  'gate',
  'people',
  'evidence',
  'lease',
  'node',
  'timings',
  'request',
  'event',
];

const randomRecord = (random: Random): BundleRecord => {
  const given = random.once(2) ? randomLease(random) : randomReport(random);
  const content = withoutSecrets(
    random.once(2)
      ? given
      : { id: random.between(1, 9), type: 'TaskStateExited', name: 'Fence', output: given },
  ) as Plain;
  return { kind: random.pick(kinds), content };
};

const brackets = (random: Random): string =>
  random.pick(['[', '{"a":']).repeat(random.between(1_000, 100_000));

export const bundle = target<{ text: string }>({
  name: 'bundle',
  about: 'cli/operations/bundle/format.ts checkBundle, cli/commands/verify-bundle/claims.ts',
  make: (random, valid) => {
    const records = Array.from({ length: random.between(1, 6) }, () => randomRecord(random));
    const { text } = formatBundle(records);
    if (valid) return { text };
    if (random.once(40)) return { text: `${text}${brackets(random)}\n` };
    if (random.once(20)) return { text: noise(random) };
    // A file with valid hashes and arbitrary records: every claim must still get a result.
    if (random.once(3)) {
      const strange = records.map(({ kind, content }) => ({
        kind,
        content: { is: mutate(random, content) },
      }));
      return {
        text: formatBundle(strange.map((item) => JSON.parse(JSON.stringify(item)) as BundleRecord))
          .text,
      };
    }
    return { text: mutateText(random, text) };
  },
  run: ({ text }) => {
    const found = checkBundle(text);
    if (!found.ok) {
      ensure(found.why.length > 0 && found.why.length < 200, 'the reason is empty or too long');
      return 'refused';
    }
    ensureEqual(formatBundle(found.records).text, text, 'the text of what was accepted');
    ensure(!text.includes(canary), 'a secret is in it');
    const claims = checkClaims(found.records);
    ensure(
      claims.length === 7 && claims.every(({ sentence }) => sentence.length > 0),
      'a claim has no result',
    );
    return 'accepted';
  },
});
