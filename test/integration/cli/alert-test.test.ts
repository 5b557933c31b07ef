import { describe, expect, test } from 'vitest';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import {
  baton,
  client,
  notices,
  set,
  stopTable,
  text,
  printedJson,
  useCli,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { alex, robin } from '../../support/core.ts';

useCli();
const stored = () => new AlertTests({ client, table: 'baton' }).read();
/** The code in the newest message, as a recipient would read it. */
const readCode = (index = notices.length - 1): string =>
  /--ack ([a-f0-9]{8})$/.exec(notices[index]?.message ?? '')?.[1] ?? 'no code';
const send = async (): Promise<void> => {
  expect(await baton('alert-test')).toBe(0);
};

describe('alert-test', () => {
  test('sends one message, whose code appears nowhere else', async () => {
    await send();
    expect(notices).toEqual([
      {
        kind: 'test',
        subject: expect.any(String) as string,
        message: expect.stringMatching(/baton alert-test --ack [a-f0-9]{8}$/) as string,
        test: printedJson['test'],
      },
    ]);
    expect(printedJson).toEqual({
      sent: true,
      by: robin,
      test: expect.stringMatching(/^[a-f0-9]{16}$/) as string,
    });
    expect(text).not.toContain(readCode());
    expect(await stored()).toMatchObject({ code: readCode(), by: robin });
  });
  test('is acknowledged once, by the operator who types the code', async () => {
    await send();
    set({ caller: alex });
    expect(await baton('alert-test', '--ack', ` ${readCode().toUpperCase()} `)).toBe(0);
    expect(printedJson).toMatchObject({ acknowledged: true, by: alex });
    const noted = (await stored())?.acknowledged;
    expect(noted).toMatchObject({ code: readCode(), by: alex });
    set({ caller: robin });
    expect(await baton('alert-test', '--ack', readCode())).toBe(0);
    expect(printedJson).toMatchObject({ acknowledged: true, by: alex });
    expect((await stored())?.acknowledged).toEqual(noted);
  });
  test('only the code of the newest message counts', async () => {
    await send();
    await send();
    expect(await baton('alert-test', '--ack', readCode(0))).toBe(2);
    expectError({ code: 'AlertTestUnknown', field: '--ack' });
    expect((await stored())?.acknowledged).toBeUndefined();
    expect(await baton('alert-test', '--ack', readCode(1))).toBe(0);
  });
  test.each(['', 'ffffffff0', 'fffffff', 'gggggggg', 'the code'])(
    '%j is not a valid code',
    async (code) => {
      await send();
      expect(await baton('alert-test', '--ack', code)).toBe(2);
      expectError({ code: 'InputInvalid' });
      expect(errorText()).toMatchSnapshot();
    },
  );
  test('refuses a code if no test was sent', async () => {
    expect(await baton('alert-test', '--ack', 'ffffffff')).toBe(2);
    expectError({ code: 'AlertTestUnknown' });
  });
  test('reports a message that could not be sent, and keeps the last acknowledgement', async () => {
    await send();
    await baton('alert-test', '--ack', readCode());
    set({ unreachable: true });
    expect(await baton('alert-test')).toBe(5);
    expectError({ code: 'AlertFailed', field: 'BATON_TOPIC' });
    expect((await stored())?.acknowledged).toMatchObject({ code: readCode() });
  });
  test('without the table nothing is sent', async () => {
    await stopTable();
    expect(await baton('alert-test')).toBe(5);
    expectError({ code: 'LeaseUnreachable' });
    expect(notices).toEqual([]);
  });
});

describe('the relay’s results', () => {
  const relays = {
    hook: { kind: 'webhook', taken: true, how: 'taken', atMs: 7 },
    chat: { kind: 'telegram', taken: false, how: 'refused it (status 401)', atMs: 7 },
  };
  const note = async (options: Record<string, (typeof relays)['hook']>): Promise<void> => {
    await new AlertTests({ client, table: 'baton' }).recordRelayResults(
      notices.at(-1)?.test ?? '',
      options,
    );
  };
  test('are awaited, and listed by destination', async () => {
    let polls = 0;
    set({
      onSleep: async () => {
        polls += 1;
        if (polls === 3) await note(relays);
      },
    });
    expect(await baton('alert-test', '--wait')).toBe(6);
    expect([printedJson['relays'], polls]).toEqual([relays, 3]);
    expect(text.split('\n')[0]).toMatchSnapshot();
  });
  test('succeed if every destination accepted the message', async () => {
    set({ onSleep: () => note({ hook: relays.hook }) });
    expect(await baton('alert-test', '--wait')).toBe(0);
    expect(printedJson).toMatchObject({ sent: true, relays: { hook: { taken: true } } });
  });
  test('are not awaited forever', async () => {
    let polls = 0;
    set({
      onSleep: async () => {
        polls += 1;
      },
    });
    expect(await baton('alert-test', '--wait')).toBe(0);
    expect([printedJson['relays'], polls]).toEqual([null, 30]);
  });
  test('are not taken from another test that was sent in the meantime', async () => {
    set({
      onSleep: async () => {
        await new AlertTests({ client, table: 'baton' }).begin({
          id: 'f'.repeat(16),
          code: 'ffffffff',
          sentAtMs: 1,
          by: alex,
        });
        await new AlertTests({ client, table: 'baton' }).recordRelayResults('f'.repeat(16), relays);
      },
    });
    expect(await baton('alert-test', '--wait')).toBe(0);
    expect(printedJson['relays']).toBeNull();
  });
  test('are shown later by --status, which sends nothing', async () => {
    expect(await baton('alert-test', '--status')).toBe(0);
    expect(printedJson).toEqual({ newest: null });
    await send();
    const test = notices.at(-1)?.test;
    expect(await baton('alert-test', '--status')).toBe(0);
    expect(printedJson).toEqual({
      newest: {
        test,
        sentAtMs: expect.any(Number) as number,
        by: robin,
        acknowledged: null,
        relays: null,
      },
    });
    await note(relays);
    await baton('alert-test', '--ack', readCode());
    expect(await baton('alert-test', '--status')).toBe(6);
    expect(printedJson).toMatchObject({ newest: { test, acknowledged: { by: robin }, relays } });
    expect(notices.length).toBe(1);
  });
  test('are cleared by the next test', async () => {
    await send();
    await note(relays);
    await baton('alert-test', '--ack', readCode());
    await send();
    await baton('alert-test', '--status');
    expect(printedJson).toMatchObject({ newest: { acknowledged: null, relays: null } });
  });
});
