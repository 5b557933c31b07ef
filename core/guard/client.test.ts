import { expect, test } from 'vitest';
import { addAppVersion, findTestedRelease, isOlderRelease } from './client.ts';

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

test.each([
  ['0.38.9', 'v21.0.1', true],
  ['0.38.17', 'v9.1.0', true],
  ['0.38.17', 'v21.0.1-4-gabcdef', false],
  ['0.38.17', 'v22.0.0', false],
  ['0.38.17', 'HEAD-abcdef', false],
  ['0.38.9', '', true],
])('CometBFT %s with app %s is older than 0.38.17 with 21.0.1: %s', (version, app, isOlder) => {
  const name = 'CometBFT';
  const holder = { name, version: addAppVersion('0.38.17', 'v21.0.1') };
  expect(isOlderRelease({ name, version: addAppVersion(version, app) }, holder)).toBe(isOlder);
});
