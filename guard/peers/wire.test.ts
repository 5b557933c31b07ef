import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { parseCompatible } from '../../core/other-builds.ts';
import { promiseResponse, promiseRequest } from '../../core/safety/peer-promises.ts';
import { makePromiseRequest } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { hasValidSignature, signedLineSchema, encodeSignedLine } from './wire.ts';

/** Two guards of different builds. */

const { privateKey, publicKey } = generateKeyPairSync('ed25519');
const challenge = 'c'.repeat(64);
const parseOptions = { what: 'line', code: 'InputInvalid' } as const;

describe('a line from a newer guard', () => {
  test('is read without its unknown fields, and its signature covers them', () => {
    const put = { ...makePromiseRequest(), region: 'eu-central-1' };
    const line = parseCompatible(
      signedLineSchema(promiseRequest),
      JSON.parse(encodeSignedLine('question', challenge, put, privateKey)),
      parseOptions,
    );
    expect(JSON.parse(JSON.stringify(line.said))).toEqual(makePromiseRequest());
    expect(hasValidSignature('question', challenge, line, publicKey)).toBe(true);
  });
  test('whose unknown field was changed in transit has an invalid signature', () => {
    const sent = JSON.parse(
      encodeSignedLine(
        'question',
        challenge,
        { ...makePromiseRequest(), region: 'eu-central-1' } as never,
        privateKey,
      ),
    ) as { said: object };
    const line = parseCompatible(
      signedLineSchema(promiseRequest),
      { ...sent, said: { ...sent.said, region: 'us-east-1' } },
      parseOptions,
    );
    expect(hasValidSignature('question', challenge, line, publicKey)).toBe(false);
  });
  test('that needs fields this build does not know is rejected, so no promise is made or counted', () => {
    const given = {
      ...makePromiseRequest(),
      outcome: 'promised',
      why: 'It holds nothing.',
      until: 5,
      needs: ['until'],
    };
    const line = JSON.parse(encodeSignedLine('answer', challenge, given, privateKey)) as unknown;
    expect(() => parseCompatible(signedLineSchema(promiseResponse), line, parseOptions)).toThrow(
      wording('InputInvalid'),
    );
  });
  test('with an invalid value is refused', () => {
    const line = JSON.parse(
      encodeSignedLine(
        'question',
        challenge,
        { ...makePromiseRequest(), promiseMs: 0 } as never,
        privateKey,
      ),
    ) as unknown;
    expect(() => parseCompatible(signedLineSchema(promiseRequest), line, parseOptions)).toThrow(
      'promiseMs',
    );
  });
});
