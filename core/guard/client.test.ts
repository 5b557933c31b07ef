import { expect, test } from 'vitest';
import { findTestedRelease } from './client.ts';

test.each([
  ['LIGHTHOUSE', 'v17.10.3-rc1', true],
  ['Lighthouse', '17.11.0', false],
  ['Lighthouse', '27.10.0', false],
  ['Lighthouse', 'nightly', false],
  ['Teku', '17.10.0', false],
])('%s %s counts as the tested Lighthouse 17.10.0: %s', (name, version, isTested) => {
  const tested = { name: 'Lighthouse', version: '17.10.0' };
  expect(findTestedRelease([tested], { name, version })).toBe(isTested ? tested : undefined);
});
