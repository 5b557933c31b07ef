import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { hubKey, makeConfig, makeKeyFromSeed } from '../../../test/support/core.ts';
import { toAddress, toSolanaFile } from '../../../test/support/key-holder.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { createRecoveryWriter } from '../seal/recovery-copy.ts';
import { checkRecoveryCopy } from './check-recovery.ts';

const voter = makeKeyFromSeed(Buffer.alloc(32, 9));
const texts = {
  'the identity': toSolanaFile(hubKey),
  'the voter': toSolanaFile(voter),
  both: `{"identity": ${toSolanaFile(hubKey)}, "voter": ${toSolanaFile(voter)}}`,
};

test.each([
  ['both', 'ok'],
  ['the identity', 'fail'],
  ['the voter', 'fail'],
] as const)('of a Solana key with a separate voter, a copy with %s is %s', async (name, state) => {
  const dir = tempDirForTest('recovery-');
  const copy = join(dir, 'sol-1.key.age');
  const identityFile = join(dir, 'identity.txt');
  const identity = await generateIdentity();
  writeFileSync(identityFile, identity);
  await createRecoveryWriter(await identityToRecipient(identity))(Buffer.from(texts[name]), copy);
  const config = { ...makeConfig(), chain: { kind: 'solana' } };
  const sealed = { publicKey: toAddress(hubKey), voter: toAddress(voter) };
  const vault = { box: 'Ym94', dataKey: 'a2V5', ...sealed };
  expect(await checkRecoveryCopy({ config, vault }, copy, identityFile)).toMatchObject({ state });
});
