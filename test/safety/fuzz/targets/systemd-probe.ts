import { makeConfig } from '../../../support/core.ts';
import * as check from '../check.ts';
import { mutate, mutateText, noise } from '../mutate.ts';
import { chains, stubFetch, restoreFetch } from '../replies.ts';
import { ensure, ensureEqual, target } from '../target.ts';
import { chooseStartingWatermark } from '../../../../core/safety/starting-watermark.ts';

/**
 * Fuzzes JSON-pointer lookups in a daemon's response, and the starting watermark that is derived
 * from the head.
 */

interface Input {
  readonly progress: string;
  readonly head: string;
  readonly pointer: number;
}

const pointers = ['/a~1b/0', '/deep/x', '/', '/__proto__/x', '/length', '/a/~01'];
const configs = pointers.map((pointer) =>
  makeConfig({
    chain: {
      kind: 'systemd',
      progressPath: '/p',
      progressPointer: pointer,
      headPath: '/h',
      headPointer: '/height',
    },
  }),
);
const never = new AbortController().signal;

/** An independent implementation of RFC 6901, section 4. */
const find = (text: string, pointer: string): number | null => {
  let found: unknown;
  try {
    found = JSON.parse(text);
  } catch {
    return null;
  }
  for (const token of pointer.slice(1).split('/')) {
    const key = token.split('~1').join('/').split('~0').join('~');
    if (
      found === null ||
      typeof found !== 'object' ||
      !Object.getOwnPropertyNames(found).includes(key)
    ) {
      return null;
    }
    found = (found as Record<string, unknown>)[key];
  }
  return check.isInt(0)(found) ? (found as number) : null;
};

const buildDocument = (pointer: number, value: number): unknown =>
  [
    { 'a/b': [value, 2] },
    { deep: { x: value, y: {} } },
    { '': value },
    JSON.parse(`{"__proto__":{"x":${value}}}`),
    { length: value },
    { a: { '~1': value } },
  ][pointer];

export const systemdProbe = target<Input>({
  name: 'systemd-probe',
  about: 'chains/systemd/observe/probe.ts, core/safety/starting-watermark.ts',
  make: (random, valid) => {
    const pointer = random.below(pointers.length);
    const head = random.pick([random.below(100), Number.MAX_SAFE_INTEGER, random.below(1e9)]);
    const text = (value: unknown): string => {
      if (valid || random.once(3)) return JSON.stringify(value);
      if (random.once(10)) return noise(random);
      const changed = JSON.stringify(mutate(random, value)) ?? 'undefined';
      return random.once(3) ? mutateText(random, changed) : changed;
    };
    return {
      pointer,
      progress: text(buildDocument(pointer, Math.max(0, head - random.below(5)))),
      head: text({ height: head, other: null }),
    };
  },
  run: async ({ progress, head, pointer }) => {
    stubFetch(({ pathname }) => ({ status: 200, body: pathname === '/h' ? head : progress }));
    const config = configs[pointer] as (typeof configs)[number];
    const duty = find(progress, pointers[pointer] ?? '');
    const top = find(head, '/height');
    const { result } = await chains.probe(config, 'east', null, never);
    const seen =
      duty === null || top === null ? 'unobservable' : top - duty <= 2 ? 'signing' : 'failing';
    ensureEqual(result.observation, seen, 'what was seen');
    ensure(result.sentence.length <= 300, 'the message is too long');
    ensureEqual(
      await chains.findSignature(config, 'east', 3, never),
      duty === null || top === null
        ? { signed: false, head: top !== null && top <= 3 ? top : null, whole: false }
        : { signed: duty > 3, head: top, whole: true },
      'landed',
    );
    const known = await chains.getHead(config, never);
    ensureEqual(known, top, 'the head');
    const { watermark: lastPossibleDuty } = chooseStartingWatermark({
      duty: { kind: 'slot' },
      head: known,
      margin: 2,
    });
    if (lastPossibleDuty !== null)
      check.assertValid(check.isWatermark, lastPossibleDuty, 'a starting watermark');
    return seen === 'unobservable' ? 'refused' : 'accepted';
  },
  close: restoreFetch,
});
