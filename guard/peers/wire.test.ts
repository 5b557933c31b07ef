import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { parseCompatible } from '../../core/other-builds.ts';
import { promiseResponse, promiseRequest } from '../../core/safety/peer-promises.ts';
import { questionOf } from '../../test/support/core.ts';
import { isSigned, lineOf, signedLine } from './wire.ts';

/** Two guards of different builds. */

const { privateKey, publicKey } = generateKeyPairSync('ed25519');
const challenge = 'c'.repeat(64);
const of = { what: 'line', code: 'InputInvalid' } as const;

describe('a line of a guard of a newer build', () => {
  test('is read without what is not known, and its signature is over all of it', () => {
    const put = { ...questionOf(), region: 'eu-central-1' };
    const line = parseCompatible(
      lineOf(promiseRequest),
      JSON.parse(signedLine('question', challenge, put, privateKey)),
      of,
    );
    expect(JSON.parse(JSON.stringify(line.said))).toEqual(questionOf());
    expect(isSigned('question', challenge, line, publicKey)).toBe(true);
  });
  test('whose unknown part was changed on the way is not signed', () => {
    const sent = JSON.parse(
      signedLine(
        'question',
        challenge,
        { ...questionOf(), region: 'eu-central-1' } as never,
        privateKey,
      ),
    ) as { said: object };
    const line = parseCompatible(
      lineOf(promiseRequest),
      { ...sent, said: { ...sent.said, region: 'us-east-1' } },
      of,
    );
    expect(isSigned('question', challenge, line, publicKey)).toBe(false);
  });
  test('that needs more than this build knows is not taken: no promise is made, and none counts', () => {
    const given = {
      ...questionOf(),
      outcome: 'promised',
      why: 'It holds nothing.',
      until: 5,
      needs: ['until'],
    };
    const line = JSON.parse(signedLine('answer', challenge, given, privateKey)) as unknown;
    expect(() => parseCompatible(lineOf(promiseResponse), line, of)).toThrow(
      'upgrade this program: a newer one wrote it, for readers that know until',
    );
  });
  test('with a wrong value is refused', () => {
    const line = JSON.parse(
      signedLine('question', challenge, { ...questionOf(), promiseMs: 0 } as never, privateKey),
    ) as unknown;
    expect(() => parseCompatible(lineOf(promiseRequest), line, of)).toThrow('promiseMs');
  });
});
