import { JSONParser } from '@streamparser/json';
import { BatonError } from '../../../core/errors.ts';
import { invalidExport, block, vote } from './interchange.ts';

/**
 * A year's export has hundreds of megabytes, but a watermark needs only the highest messages of
 * each key.
 */

const lists = {
  signed_blocks: { schema: block, counters: ['slot'] },
  signed_attestations: { schema: vote, counters: ['source_epoch', 'target_epoch'] },
};

/**
 * Streams the JSON, and reduces each list of messages to one with the highest counters. Any other
 * JSON is returned unchanged.
 * @throws BatonError InputInvalid if the JSON is incomplete or a message is invalid.
 */
export const condenseInterchange = (chunks: Iterable<string>): string => {
  const parser = new JSONParser({
    paths: ['$', ...Object.keys(lists).map((name) => `$.data.*.${name}.*`)],
  });
  let document: unknown;
  parser.onValue = ({ value, key, parent, stack }) => {
    if (stack.length === 0) document = value;
    if (!Array.isArray(parent)) return;
    const { schema, counters } = lists[stack.at(-1)?.key as keyof typeof lists];
    if (!schema.safeParse(value).success) {
      throw invalidExport(
        `has no valid ${[...stack.slice(1).map((step) => step.key), key].join('.')}`,
      );
    }
    const messages = parent.splice(0) as Record<string, string>[];
    const highest = (counter: string): string =>
      String(Math.max(...messages.map((message) => Number(message[counter]))));
    parent.push(Object.fromEntries(counters.map((counter) => [counter, highest(counter)])));
  };
  try {
    for (const chunk of chunks) parser.write(chunk);
    if (!parser.isEnded) parser.end();
    if (document !== undefined) return JSON.stringify(document);
  } catch (error) {
    // The parser's message quotes the file, which may be a key given by mistake.
    if (error instanceof BatonError) throw error;
  }
  throw new BatonError('InputInvalid', 'the sign state is not JSON, or it was cut short', {
    field: '--state',
    fix: 'Stop the signer, then copy or export the file again.',
  });
};
