import { bugsOf, type Bug } from '../bug.ts';

/** What guards of the release read, and what one build does with the words of another. */

const builds = 'core/other-builds.ts';
const readers = 'test/released/old-readers.test.ts';

export const releasedBugs: readonly Bug[] = [
  bugsOf('lease')(
    'lease-with-one-more-field',
    'The new fact is about the lease, so it belongs into the lease; guards that are not upgraded yet refuse all of it and stop signing.',
    [
      {
        file: 'core/safety/lease.ts',
        find: '  version: z.number().int().min(1),\n  attempt: attemptId,\n});',
        replace:
          '  version: z.number().int().min(1),\n  attempt: attemptId,\n  region: z.string().optional(),\n});',
      },
    ],
    readers,
    'the lease has no field and no word that they do not know',
  ),
  bugsOf('adapters')(
    'unknown-field-stops-everything',
    'What is not known cannot be trusted, so the whole item is refused, as it was.',
    [
      {
        file: builds,
        find: 'parseWith(schema, value, of)',
        replace: 'parseWith(schema, written, of)',
      },
    ],
    'core/other-builds.test.ts',
    'is read without a field that is not known',
  ),
  bugsOf('adapters')(
    'needs-nobody-asks-for',
    'Unknown fields are ignored, and `needs` is one of them.',
    [{ file: builds, find: 'if (missing !== undefined)', replace: 'if (missing === null)' }],
    'core/other-builds.test.ts',
    'is refused when it needs',
  ),
  bugsOf('adapters')(
    'change-that-forgets',
    'An item is written as it was read: what a newer build had put there is gone with the next answer of a person.',
    [
      {
        file: builds,
        find: '{ ...(value[unread] as object | undefined), ...Object.fromEntries(fields) }',
        replace: 'Object.fromEntries(fields)',
      },
    ],
    'adapters/aws/other-builds.test.ts',
    'counts an answer',
  ),
  bugsOf('adapters')(
    'lease-takes-over-what-it-does-not-know',
    'Every write keeps what it does not know, that of the lease too: a field of a newer guard’s report gets into it, and stops the older guards.',
    [
      {
        file: 'adapters/aws/items.ts',
        find: 'marshall(value, { removeUndefinedValues: true })',
        replace: 'marshall(withUnread(value), { removeUndefinedValues: true })',
      },
    ],
    'adapters/aws/other-builds.test.ts',
    'no field of a report gets into the lease',
  ),
  bugsOf('guard')(
    'signature-over-what-is-known',
    'What was read is what is checked; what a newer guard said beside it is not covered by the signature that it made.',
    [
      {
        file: 'guard/peers/wire.ts',
        find: 'signedText(purpose, challenge, line.heard as PeerQuestion | PeerAnswer)',
        replace: 'signedText(purpose, challenge, (line as unknown as { said: PeerQuestion }).said)',
      },
    ],
    'guard/peers/wire.test.ts',
    'its signature is over all of it',
  ),
];
