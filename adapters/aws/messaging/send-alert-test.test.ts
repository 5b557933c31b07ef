import { describe, expect, test, vi } from 'vitest';
import { BatonError } from '../../../core/errors.ts';
import { robin } from '../../../test/support/core.ts';
import { SkippingClock } from '../../../test/support/skipping-clock.ts';
import { someSignal } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { type AlertTestDeps, sendAlertTest } from './send-alert-test.ts';

const createDeps = () => ({
  clock: new SkippingClock(),
  randomHex: (bytes: number) => `a${bytes}`.repeat(bytes),
  alertTests: { begin: vi.fn<AlertTestDeps['alertTests']['begin']>(async () => undefined) },
  notify: { send: vi.fn<AlertTestDeps['notify']['send']>(async () => true) },
});

describe('an alert test', () => {
  test('records and sends its code, but returns only its id', async () => {
    const deps = createDeps();
    const signal = someSignal();
    const id = 'a8a8a8a8a8a8a8a8';
    const message: unknown = wording('baton alert-test --ack a4a4a4a4');
    expect(await sendAlertTest(robin, deps, signal)).toEqual({ id });
    expect(deps.alertTests.begin.mock.calls).toEqual([
      [{ id, code: 'a4a4a4a4', sentAtMs: deps.clock.epochMs(), by: robin }, signal],
    ]);
    expect(deps.notify.send.mock.calls).toEqual([
      [{ kind: 'test', subject: wording(), message, test: id }, signal],
    ]);
  });
  test('is not sent if it cannot be recorded', async () => {
    const deps = createDeps();
    const error = new BatonError('LeaseUnreachable', 'no response', { fix: 'Try again.' });
    deps.alertTests.begin.mockRejectedValue(error);
    await expect(sendAlertTest(robin, deps)).rejects.toBe(error);
    expect(deps.notify.send).not.toHaveBeenCalled();
  });
  test('fails if the topic rejects it', async () => {
    const deps = createDeps();
    deps.notify.send.mockResolvedValue(false);
    await expect(sendAlertTest(robin, deps)).rejects.toMatchObject({
      code: 'AlertFailed',
      field: 'BATON_TOPIC',
      message: wording(),
      fix: wording(),
    });
  });
});
