import { expect, test } from 'vitest';
import type { GuardFacts } from '../../../core/guard/facts.ts';
import { summarizeRecipients } from '../../../core/guard/fee-recipients.ts';
import { amber, birch, makeConfig } from '../../../test/support/core.ts';
import { checkObservations } from './check-observed.ts';

const paying = (digit: string) => ({
  summary: summarizeRecipients(new Map([['0xa1', `0x${digit.repeat(40)}`]])),
});
const sound: GuardFacts = {
  kmsRoute: { state: 'proven' },
  dutyRequests: 'seen',
  feeRecipients: paying('a'),
};

test.each<[GuardFacts | null, string[]]>([
  [sound, []],
  [{}, ['unchecked kms-route']],
  [null, ['unknown kms-route']],
  [{ ...sound, kmsRoute: { state: 'failed', cause: 'Timed out.' } }, ['fail kms-route']],
  [{ ...sound, dutyRequests: 'missing' }, ['fail duty-requests']],
  [{ ...sound, dutyRequests: 'awaited' }, ['warn duty-requests']],
  [{ ...sound, dutyRequests: 'none-due' }, ['unchecked duty-requests']],
  [{ ...sound, feeRecipients: paying('b') }, ['fail fee-recipients']],
  [{ ...sound, feeRecipients: { ...paying('a'), doubt: 'No API.' } }, ['unchecked fee-recipients']],
  [{ ...sound, refusedRegistration: 'unlisted' }, ['fail fee-recipients']],
])('a standby with the facts %j gets %j', (facts, expected) => {
  const guardFacts = { [amber]: sound, [birch]: facts };
  const findings = checkObservations({ config: makeConfig(), lease: undefined, guardFacts });
  const shown = findings.filter(({ state }) => state !== 'ok');
  expect(shown.map(({ state, check, node }) => `${state} ${check} ${node}`)).toEqual(
    expected.map((finding) => `${finding} birch`),
  );
});
