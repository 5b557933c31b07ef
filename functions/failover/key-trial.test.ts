import { expect, test } from 'vitest';
import { appendProtocols } from '../../core/guard/builds.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import { chainRoot, publicKeys } from '../../test/support/chains/ethereum.ts';
import { amber, birch, makeConfig, makeLease, makeReport } from '../../test/support/core.ts';
import type { Deps } from '../middleware/deps.ts';
import { findFailedTrial, findReasonToSpare } from './key-trial.ts';

const chain = { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: chainRoot };
const toBuild = (keys: readonly string[]): string => {
  const file = { custody: 'release', onControlPlaneLoss: 'hold', keyId: '' };
  const digest = digestSettings({ ...file, chain: { ...chain, publicKeys: keys } });
  return appendProtocols('test', digest, { follows: true });
};
const oldBuild = toBuild([publicKeys[0]]);
const failed = { distress: 'ValidatorDown: c.service is failed.', downKind: 'other' } as const;

test.each([
  ['keeps crashing', { ...failed, downKind: 'crash-loop' }, true, true],
  ['is between two crashes under release 0.5.0', failed, true, true],
  ['was stopped', { ...failed, downKind: 'interrupted' }, true, false],
  ['has lost its beacon node', { ...failed, distress: 'ValidatorDown: no beacon.' }, true, false],
  ['crashes with the old keys', { ...failed, build: oldBuild }, true, false],
  ['has since fallen silent', failed, false, false],
] as const)('a standby that %s', async (_, fields, isAlive, hasFailed) => {
  const standby = makeReport({ node: birch, build: toBuild(publicKeys), ...fields });
  const reports = [makeReport({ node: amber, build: oldBuild }), standby];
  const deps = {
    records: {
      readReport: async () => ({ ...standby, sequence: standby.sequence + Number(isAlive) }),
    },
    clock: { monotonicMs: () => 0, sleep: async () => undefined },
  } as unknown as Deps;
  const change = { config: makeConfig({ chain }), lease: makeLease(), reports };
  const { signal } = new AbortController();
  const failure = await findFailedTrial(deps, change, signal);
  expect(failure !== undefined).toBe(hasFailed);
  expect(await findReasonToSpare(deps, change, signal)).toBe(failure);

  // A holder of release 0.5.0 could not read the request.
  reports[0] = makeReport({ node: amber, build: oldBuild.replace(/\d+\)$/, '5)') });
  expect(await findFailedTrial(deps, change, signal)).toBe(failure);
  expect(await findReasonToSpare(deps, change, signal)).toBeUndefined();
});
