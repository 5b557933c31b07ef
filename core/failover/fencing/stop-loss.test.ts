import { expect, test } from 'vitest';
import { getRebootWaitMs } from './stop-loss.ts';

test.each([
  ['erased', ['i4i.large', 'm7i.large'], 5],
  ['erased', ['i4i.metal', 'i7ie.metal-24xl'], 20],
  ['none', ['m7i.metal-24xl', 'x8g.large'], 0],
  ['unknown', ['t3a.micro', 'm7i-flex.large', 'c6gn.large', 'r7iz.metal-16xl'], 0],
  ['unknown', ['', 'm3.large', 'c5ad.large', 'r6idn.large', 'im4gn.large', 'trn1.2xlarge'], 5],
] as const)('with disks %s, %j may reboot for %i minutes', (disks, types, minutes) => {
  for (const instanceType of types) {
    expect(getRebootWaitMs({ instanceType, disks, losesAddress: true })).toBe(minutes * 60_000);
  }
});
