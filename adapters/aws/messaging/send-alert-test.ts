import { BatonError } from '../../../core/errors.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { AlertTests } from '../stores/alert-test.ts';
import type { Notify } from './notify.ts';

/** Tests the alert path, on a schedule or from `baton alert-test`. */

const codeBytes = 4;
const idBytes = 8;

export interface AlertTestDeps {
  readonly clock: Clock;
  readonly randomHex: (bytes: number) => string;
  readonly alertTests: Pick<AlertTests, 'begin'>;
  readonly notify: Pick<Notify, 'send'>;
}

/**
 * Sends one message along the alert path. Its code appears nowhere else, so typing the code proves
 * that the message arrived.
 * @param by who requested the test.
 * @returns the test's id, which is not its code.
 * @throws BatonError AlertFailed if the topic rejected the message, or LeaseUnreachable if the test
 * could not be recorded, in which case nothing was sent.
 */
export const sendAlertTest = async (
  by: string,
  deps: AlertTestDeps,
  signal?: AbortSignal,
): Promise<{ readonly id: string }> => {
  const id = deps.randomHex(idBytes);
  const code = deps.randomHex(codeBytes);
  await deps.alertTests.begin({ id, code, sentAtMs: deps.clock.epochMs(), by }, signal);
  const message = `This is a test of alert delivery. Nothing is wrong.\nTo confirm that it arrived, run: baton alert-test --ack ${code}`;
  if (
    await deps.notify.send(
      { kind: 'test', subject: 'Baton: alert test', message, test: id },
      signal,
    )
  ) {
    return { id };
  }
  throw new BatonError('AlertFailed', 'the alert could not be published to the SNS topic', {
    field: 'BATON_TOPIC',
    fix: 'Run it again. If it fails again, check the policies of the topic and of its key.',
  });
};
