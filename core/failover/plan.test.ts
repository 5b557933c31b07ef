import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { amber, birch, run } from '../../test/support/core.ts';
import { canonicalJson, hashJson } from '../canonical.ts';
import { needsProof, type Plan } from './plan.ts';

describe('canonical JSON', () => {
  test.each<[unknown, string]>([
    [null, 'null'],
    ['a"b', '"a\\"b"'],
    [1.5, '1.5'],
    [true, 'true'],
    [[], '[]'],
    [{}, '{}'],
    [[1, undefined, [null, 'x']], '[1,null,[null,"x"]]'],
    [{ b: [1, { d: null, c: undefined }], a: 'x' }, '{"a":"x","b":[1,{"d":null}]}'],
    [{ 'a!': 1, a: 2, B: 3, 10: 4, 9: 5 }, '{"10":4,"9":5,"B":3,"a":2,"a!":1}'],
  ])('of %j', (value, expected) => {
    expect(canonicalJson(value)).toBe(expected);
  });
  test('is equivalent JSON, independent of the order of the fields', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue()), (value) => {
        const text = canonicalJson(value);
        expect(JSON.parse(text)).toEqual(JSON.parse(JSON.stringify(value)));
        expect(canonicalJson(Object.fromEntries(Object.entries(value).reverse()))).toBe(text);
      }),
      { numRuns: 50 },
    );
  });
});

test('the hash is SHA-256 of that text, in hex', () => {
  // sha256sum of {"a":1,"b":2}
  expect(hashJson({ b: 2, a: 1 })).toBe(
    '43258cff783fe7036d8a43033f830adfc60ec037382473548ac742b888292777',
  );
});

const resumes = (keepsTerm: boolean) => ({ claim: run('one'), keepsTerm });

test.each<[string, Partial<Plan>, boolean]>([
  ['a move to another node', {}, true],
  ['a new term for the holder', { candidate: amber }, false],
  ['a fence of the holder itself', { candidate: amber, fencesHolder: true }, true],
  ['a fenced term that is kept', { phase: 'FENCED', resumes: resumes(true) }, false],
  ['a fenced term that is replaced', { phase: 'FENCED', resumes: resumes(false) }, true],
  ['a kept term that is not fenced yet', { phase: 'FENCING', resumes: resumes(true) }, true],
])('whether %s needs a proof', (_, change, expected) => {
  expect(needsProof({ holder: amber, candidate: birch, phase: 'HELD', ...change })).toBe(expected);
});
