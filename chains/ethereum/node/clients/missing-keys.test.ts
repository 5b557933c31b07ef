import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chainRoot, publicKeys } from '../../../../test/support/chains/ethereum.ts';
import { toPlainLaunch } from '../../../../test/support/guard/plain-launch.ts';
import { tempDirForTest } from '../../../../test/support/temp-dir.ts';
import { clientCheck } from '../client-check.ts';

const url = 'http://127.0.0.1:7450';
const node = {
  kind: 'ethereum',
  mode: 'signer',
  publicKeys,
  genesisValidatorsRoot: chainRoot,
  beacon: 'http://127.0.0.1:9',
  signerPort: 7450,
};
const [first, second] = publicKeys;
const flag = '--init-slashing-protection';
const prysm = `validator --validators-external-signer-url=${url} --validators-external-signer-public-keys`;

test.each([
  ['Prysm, which fetches its keys', `${prysm}=${url}/api/v1/eth2/publicKeys`, [], null],
  ['Prysm with a short list', `${prysm}=${first}`, [], second],
  ['Lighthouse with every key', `lighthouse vc ${flag}`, publicKeys, null],
  ['Lighthouse that could not start with another', 'lighthouse vc', publicKeys, flag],
  ['Lighthouse without the added key', `lighthouse vc ${flag}`, [first], second],
  ['Lighthouse before its hand-over', 'lighthouse vc', [], null],
])('%s', (_, command, defined, lacked) => {
  const folder = tempDirForTest('client-');
  const entries = defined.map(
    (key) => `{enabled: true, voting_public_key: '${key}', type: web3signer, url: '${url}'}`,
  );
  mkdirSync(join(folder, 'validators'));
  writeFileSync(join(folder, 'validators/validator_definitions.yml'), `[${entries.join()}]`);
  const launch = toPlainLaunch(`${command} --datadir=${folder}`);
  const missing = {
    state: 'on',
    sentence: expect.stringContaining(lacked ?? '') as string,
    fix: expect.stringContaining(lacked === flag ? flag : url) as string,
  };
  expect(clientCheck.missingKeys?.(node, { launch, home: undefined })).toEqual(
    lacked ? missing : null,
  );
});
