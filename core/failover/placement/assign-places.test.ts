import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { assignPlaces } from './assign-places.ts';

test('gives each its best choice that has room', () => {
  const both = ['a', 'b'];
  expect(assignPlaces([both, both, both], () => 1)).toEqual(['a', 'b', undefined]);
  expect(assignPlaces([both, both], () => Infinity)).toEqual(['a', 'a']);
});

test('the latest applicant with an alternative makes room', () => {
  const both = ['a', 'b'];
  expect(assignPlaces([both, both, ['a']], () => 2)).toEqual(['a', 'b', 'a']);
});

const countMaxPlaced = (choices: readonly number[][], room: readonly number[]): number => {
  const [first, ...rest] = choices;
  if (!first) return 0;
  const placed = first
    .filter((place) => (room[place] ?? 0) > 0)
    .map((place) => 1 + countMaxPlaced(rest, room.with(place, (room[place] ?? 0) - 1)));
  return Math.max(countMaxPlaced(rest, room), ...placed);
};

test('places as many as an exhaustive search, and overfills nothing', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.shuffledSubarray([0, 1, 2, 3]), { maxLength: 7 }),
      fc.array(fc.integer({ min: -1, max: 3 }), { minLength: 4, maxLength: 4 }),
      (choices, room) => {
        const places = assignPlaces(choices, (place) => room[place] ?? 0);
        const used = places.filter((place) => place !== undefined);
        expect(used.length).toBe(countMaxPlaced(choices, room));
        for (const [index, place] of places.entries()) {
          if (place === undefined) continue;
          expect(choices[index]).toContain(place);
          expect(used.filter((other) => other === place).length).toBeLessThanOrEqual(
            room[place] ?? 0,
          );
        }
      },
    ),
    { numRuns: 500 },
  );
});
