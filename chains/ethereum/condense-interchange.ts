import { JSONParser } from '@streamparser/json';
import { BatonError } from '../../core/errors.ts';
import { bad, block, vote } from './interchange.ts';

/**
 * An export of a year holds hundreds of megabytes, and a floor needs only the highest messages of
 * each key.
 */

const lists = {
  signed_blocks: { schema: block, counters: ['slot'] },
  signed_attestations: { schema: vote, counters: ['source_epoch', 'target_epoch'] },
};

/**
 * Reads JSON piece by piece, and keeps of each list of messages one with the highest counters. Any
 * other JSON comes back unchanged.
 * @throws BatonError InputInvalid when it is no whole JSON, or a message is not valid.
 */
export const condenseInterchange = (pieces: Iterable<string>): string => {
  const parser = new JSONParser({
    paths: ['$', ...Object.keys(lists).map((name) => `$.data.*.${name}.*`)],
  });
  let whole: unknown;
  parser.onValue = ({ value, key, parent, stack }) => {
    if (stack.length === 0) whole = value;
    if (!Array.isArray(parent)) return;
    const { schema, counters } = lists[stack.at(-1)?.key as keyof typeof lists];
    if (!schema.safeParse(value).success) {
      throw bad(`has no valid ${[...stack.slice(1).map((step) => step.key), key].join('.')}`);
    }
    const messages = parent.splice(0) as Record<string, string>[];
    const highest = (counter: string): string =>
      String(Math.max(...messages.map((one) => Number(one[counter]))));
    parent.push(Object.fromEntries(counters.map((counter) => [counter, highest(counter)])));
  };
  try {
    for (const piece of pieces) parser.write(piece);
    if (!parser.isEnded) parser.end();
    if (whole !== undefined) return JSON.stringify(whole);
  } catch (error) {
    // The parser's message quotes the file, which may be a key given by mistake.
    if (error instanceof BatonError) throw error;
  }
  throw new BatonError('InputInvalid', 'the sign state is not JSON, or it was cut short', {
    field: '--state',
    fix: 'Copy or export it again, with the signer stopped.',
  });
};
