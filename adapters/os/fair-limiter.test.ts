import { expect, test } from 'vitest';
import { FairLimiter } from './fair-limiter.ts';

const settled = async (): Promise<void> => {
  for (let turn = 0; turn < 5; turn += 1) await Promise.resolve();
};

/** Acquires in the given order, records who is running, and releases by name. */
const setUp = (limits: { each: number; all: number }) => {
  const turns = new FairLimiter(limits);
  const began: string[] = [];
  const held = new Map<string, () => void>();
  return {
    began,
    take: (name: string) => {
      void turns.acquire(name.slice(0, 1)).then((done) => {
        began.push(name);
        held.set(name, done);
      });
    },
    giveBack: (name: string) => {
      held.get(name)?.();
    },
  };
};

test('limits concurrency per key and in total', async () => {
  const { began, take } = setUp({ each: 2, all: 3 });
  for (const name of ['a1', 'a2', 'a3', 'b1', 'b2']) take(name);
  await settled();
  expect(began).toEqual(['a1', 'a2', 'b1']);
});

test('a released slot goes to the next waiter', async () => {
  const { began, take, giveBack } = setUp({ each: 1, all: 10 });
  for (const name of ['a1', 'a2', 'a3']) take(name);
  await settled();
  expect(began).toEqual(['a1']);
  giveBack('a1');
  await settled();
  expect(began).toEqual(['a1', 'a2']);
  giveBack('a2');
  await settled();
  expect(began).toEqual(['a1', 'a2', 'a3']);
});

test('keys are served round-robin, so a long queue does not delay the others', async () => {
  const { began, take, giveBack } = setUp({ each: 5, all: 1 });
  for (const name of ['a1', 'a2', 'a3', 'b1', 'c1', 'b2']) take(name);
  for (let turn = 0; turn < 6; turn += 1) {
    await settled();
    giveBack(began.at(-1) ?? '');
  }
  expect(began).toEqual(['a1', 'a2', 'b1', 'c1', 'a3', 'b2']);
});

test('a key that never releases does not block the others', async () => {
  const { began, take, giveBack } = setUp({ each: 1, all: 2 });
  for (const name of ['a1', 'a2', 'b1', 'b2', 'b3']) take(name);
  await settled();
  expect(began).toEqual(['a1', 'b1']);
  giveBack('b1');
  await settled();
  giveBack('b2');
  await settled();
  expect(began).toEqual(['a1', 'b1', 'b2', 'b3']);
});
