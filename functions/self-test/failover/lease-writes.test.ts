import { expect, test } from 'vitest';
import { BatonError } from '../../../core/errors.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  type Lease,
  type LeaseWrite,
  type WriteOutcome,
} from '../../../core/safety/lease.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { checkLeaseWrites } from './lease-writes.ts';

/** How a table behaves. `versions` are the items that it has stored, oldest first. */
interface Behaviour {
  readonly write?: (versions: readonly Lease[], request: LeaseWrite) => WriteOutcome;
  readonly read?: (versions: readonly Lease[]) => Lease | undefined;
}

const conditional = (versions: readonly Lease[], request: LeaseWrite): WriteOutcome =>
  applyWrite(versions.at(-1), request);

const check = ({ write = conditional, read = (versions) => versions.at(-1) }: Behaviour) => {
  const versions: Lease[] = [];
  const apply = async (request: LeaseWrite): Promise<WriteOutcome> => {
    const result = write(versions, request);
    if (result.outcome === 'done' && !result.earlier) versions.push(result.lease);
    return result;
  };
  const lease = {
    read: async () => read(versions),
    write: apply,
    mustWrite: async (request: LeaseWrite) => ((await apply(request)) as { lease: Lease }).lease,
    sendWakeSignal: async () => true,
  };
  const validator = validatorId.parse('baton-self-test-1-a');
  return checkLeaseWrites(
    { clock: new VirtualClock(), lease },
    validator,
    new AbortController().signal,
  );
};

test('a table with conditional writes passes', async () => {
  expect(await check({})).toMatchObject({ state: 'passed' });
});

test('a table that reports a race as a conflict to retry passes', async () => {
  const conflicts = new Set<string>();
  const write: Behaviour['write'] = (versions, request) => {
    if (!request.attempt.startsWith('right') || conflicts.has(request.attempt)) {
      return conditional(versions, request);
    }
    conflicts.add(request.attempt);
    return { outcome: 'unknown', cause: new Error('ReplicatedWriteConflictException') };
  };
  expect(await check({ write })).toMatchObject({ state: 'passed' });
  expect(conflicts.size).toBe(5);
});

test.each<[string, Behaviour, string]>([
  [
    'checks each writer against its own replica',
    {
      write: (versions, request) =>
        conditional(
          request.attempt.startsWith('right') ? versions.slice(0, -1) : versions,
          request,
        ),
    },
    'NotExclusive',
  ],
  ['reads an old item', { read: (versions) => versions.at(-2) }, 'StaleRead'],
  [
    'returns no item with a refusal',
    {
      write: (versions, request) => {
        const result = conditional(versions, request);
        const isNew = result.outcome === 'done' && !result.earlier;
        return isNew ? result : { outcome: 'refused', found: undefined };
      },
    },
    'RetryNotRecognized',
  ],
  [
    'accepts a much older term',
    {
      write: (versions, request) => {
        const stored = versions.at(-1);
        const { expect: expected } = request;
        if (!stored || expected.absent || expected.term >= stored.term - 1) {
          return conditional(versions, request);
        }
        return applyWrite({ ...stored, term: expected.term }, request);
      },
    },
    'StaleTermAccepted',
  ],
])('a table that %s fails', async (_, behaviour, reason) => {
  expect(await check(behaviour)).toMatchObject({ state: 'failed', reason });
});

test('a write whose outcome stays unknown is an error, not a refusal', async () => {
  const cause = new BatonError('LeaseUnreachable', 'no response', { fix: 'Retry.' });
  const write: Behaviour['write'] = (versions, request) =>
    request.attempt.startsWith('late')
      ? { outcome: 'unknown', cause }
      : conditional(versions, request);
  await expect(check({ write })).rejects.toBe(cause);
});
