import { describe, expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { toHistory } from '../protocol/eip3076.ts';
import {
  isInterchange,
  getExportWatermark,
  getInterchangeWatermark,
  readInterchange,
  writeInterchange,
} from './interchange.ts';
import type { EthereumWatermark } from '../protocol/watermark.ts';

const chain = `0x${'0a'.repeat(32)}`;
const [first, second] = [`0x${'b8'.repeat(48)}`, `0x${'b9'.repeat(48)}`];
const floor: EthereumWatermark = { kind: 'eip3076', slot: 10, source: 1, target: 2 };
const root = `0x${'4f'.repeat(32)}`;

/** The complete example from EIP-3076, with this test's chain and keys. */
const example = {
  metadata: { interchange_format_version: '5', genesis_validators_root: chain },
  data: [
    {
      pubkey: first,
      signed_blocks: [{ slot: '81952', signing_root: root }, { slot: '81951' }],
      signed_attestations: [
        { source_epoch: '2290', target_epoch: '3007', signing_root: root },
        { source_epoch: '2290', target_epoch: '3008' },
      ],
    },
  ],
};
const withPart = (change: (copy: typeof example) => void): string => {
  const copy = structuredClone(example);
  change(copy);
  return JSON.stringify(copy);
};

describe('an export is read', () => {
  test('as the highest messages of each key', () => {
    expect([...readInterchange(JSON.stringify(example), chain)]).toEqual([
      [
        first,
        {
          block: { slot: 81952, signingRoot: root },
          vote: { source: 2290, target: 3008, signingRoot: null },
        },
      ],
    ]);
  });
  test('with a duplicate key merged', () => {
    const text = withPart(({ data }) =>
      data.push({
        pubkey: first.toUpperCase().replace('0X', '0x'),
        signed_blocks: [{ slot: '90000' }],
        signed_attestations: [],
      }),
    );
    expect(readInterchange(text, chain).get(first)?.block).toEqual({
      slot: 90000,
      signingRoot: null,
    });
  });
  test.each([
    ['nothing', '', []],
    ['null', 'null', []],
    ['a chain that is an object', '{"metadata":{"genesis_validators_root":{"toString":"99"}}}', []],
    ['no data', '{}', []],
    [
      'another version',
      withPart(({ metadata }) => (metadata.interchange_format_version = '4')),
      ['metadata.interchange_format_version'],
    ],
    [
      'another chain',
      withPart(({ metadata }) => (metadata.genesis_validators_root = root)),
      [root],
    ],
    [
      'a number that is no text',
      withPart(
        ({ data }) => ((data[0] as { signed_blocks: unknown }).signed_blocks = [{ slot: 5 }]),
      ),
      ['data.0.signed_blocks.0.slot'],
    ],
    [
      'a number no machine counts to',
      withPart(
        ({ data }) =>
          ((data[0] as { signed_blocks: unknown }).signed_blocks = [{ slot: '9999999999999999' }]),
      ),
      [],
    ],
    [
      'no votes',
      withPart(
        ({ data }) => delete (data[0] as { signed_attestations?: unknown }).signed_attestations,
      ),
      ['data.0.signed_attestations'],
    ],
    [
      'a source above its target',
      withPart(({ data }) =>
        data[0]?.signed_attestations.push({ source_epoch: '9', target_epoch: '8' }),
      ),
      ['data.0.signed_attestations.2'],
    ],
    [
      'an invalid key',
      withPart(({ data }) =>
        data.push({ pubkey: '0x12', signed_blocks: [], signed_attestations: [] }),
      ),
      ['data.1.pubkey'],
    ],
  ])('but %s is rejected', (_, text, data) => {
    expect(() => readInterchange(text, chain)).toThrow(wording('InputInvalid', ...data));
  });
});

describe('the watermark from a client’s export after deletion', () => {
  const getLastDuty = (text: string, publicKeys = [first]): EthereumWatermark =>
    getExportWatermark({ text, publicKeys, genesisValidatorsRoot: chain, floor });
  const exportFor = (watermarks: Record<string, EthereumWatermark>): string =>
    writeInterchange(
      new Map(Object.entries(watermarks).map(([key, watermark]) => [key, toHistory(watermark)])),
      chain,
    );
  test('is the highest over all keys', () => {
    const text = exportFor({
      [first]: { ...floor, slot: 12, target: 7 },
      [second]: { ...floor, source: 6, target: 6 },
    });
    expect(getLastDuty(text, [first, second])).toEqual({
      kind: 'eip3076',
      slot: 12,
      source: 6,
      target: 7,
    });
  });
  test('may equal the starting watermark, if nothing was signed since', () => {
    expect(getLastDuty(exportFor({ [first]: floor }))).toEqual(floor);
  });
  test.each([
    ['empty', exportFor({}), []],
    ['of one key of two', exportFor({ [first]: floor }), [second]],
    [
      'below the starting watermark',
      exportFor({ [first]: floor, [second]: { ...floor, target: 1 } }),
      [],
    ],
    ['null', 'null', []],
  ])('fails if the export is %s', (_, text, data) => {
    expect(() => getLastDuty(text, [first, second])).toThrow(wording('InputInvalid', ...data));
  });
  test.each(['signed_blocks', 'signed_attestations'] as const)(
    'fails if a key has no %s, because it was imported with some',
    (part) => {
      const text = JSON.parse(exportFor({ [first]: floor })) as typeof example;
      (text.data[0] ?? { [part]: null })[part] = [];
      expect(() => getLastDuty(JSON.stringify(text))).toThrow(wording('InputInvalid'));
    },
  );
  test('fails without keys', () => {
    expect(() => getLastDuty(exportFor({}), [])).toThrow(wording('InputInvalid'));
  });
});

describe('an export as the first watermark', () => {
  test('gives the highest over all of its keys', () => {
    expect(isInterchange(example)).toBe(true);
    expect(isInterchange({ height: '5' })).toBe(false);
    expect(getInterchangeWatermark(JSON.stringify(example))).toEqual({
      kind: 'eip3076',
      slot: 81952,
      source: 2290,
      target: 3008,
    });
  });
  test('includes a key that only voted, and ignores one that never voted', () => {
    const text = withPart(({ data }) => {
      data.push({
        pubkey: second,
        signed_blocks: [],
        signed_attestations: [{ source_epoch: '2300', target_epoch: '2301' }],
      });
      data.push({ pubkey: `0x${'ba'.repeat(48)}`, signed_blocks: [], signed_attestations: [] });
    });
    expect(getInterchangeWatermark(text)).toEqual({
      kind: 'eip3076',
      slot: 81952,
      source: 2300,
      target: 3008,
    });
  });
  test.each([
    ['nothing', ''],
    ['null', 'null'],
    ['no votes', withPart(({ data }) => data.splice(0))],
  ])('%s is rejected', (_, text) => {
    expect(() => getInterchangeWatermark(text)).toThrow(wording('InputInvalid'));
  });
});
