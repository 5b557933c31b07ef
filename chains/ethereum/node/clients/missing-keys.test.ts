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
const prysm = `validator --validators-external-signer-url=${url} --validators-external-signer-public-keys`;

test.each([
  ['Prysm, which fetches its keys', `${prysm}=${url}/api/v1/eth2/publicKeys`, [], false],
  ['Prysm with a short list', `${prysm}=${first}`, [], true],
  ['Lighthouse with every key', 'lighthouse vc', publicKeys, false],
  ['Lighthouse without the added key', 'lighthouse vc', [first], true],
  ['Lighthouse before its hand-over', 'lighthouse vc', [], false],
])('%s', (_, command, defined, isMissing) => {
  const folder = tempDirForTest('client-');
  const entries = defined.map(
    (key) => `{enabled: true, voting_public_key: '${key}', type: web3signer, url: '${url}'}`,
  );
  mkdirSync(join(folder, 'validators'));
  writeFileSync(join(folder, 'validators/validator_definitions.yml'), `[${entries.join()}]`);
  const launch = toPlainLaunch(`${command} --datadir=${folder}`);
  const missing = {
    state: 'on',
    sentence: expect.stringContaining(second) as string,
    fix: expect.stringContaining(url) as string,
  };
  expect(clientCheck.missingKeys?.(node, { launch, home: undefined })).toEqual(
    isMissing ? missing : null,
  );
});
