import { sign, verify } from 'node:crypto';
import { getRawPublicKey, toPrivateKey, toPublicKey } from '../../adapters/os/ed25519.ts';
import type { ChainConfig } from '../../core/config/config.ts';
import { loadBls } from '../ethereum/keys/bls.ts';

/** Signs with a throwaway key, through the code with which a guard signs or checks a real one. */

const secret = Buffer.alloc(32, 1);
const message = Buffer.alloc(32, 2);
/** BLS signatures are deterministic. */
const blsSignature =
  '0x8c2c04c03113fddb8788b73eb9b8de606d02e77246c72ad6b5cbf143f3ad41f11b7d3c337ae830dddd474137741675fe0c5b9b7787e46f62571d7826ffe5058a950d947ac1c2638a0ddecd6e59ae04ed8bab2854b13b3980cf73cb402f67c190';

const tryBls = async (): Promise<boolean> => {
  const bls = await loadBls();
  return bls(secret).sign(message) === blsSignature;
};

/** A Node that uses the system's OpenSSL may lack Ed25519 in FIPS mode. */
const tryEd25519 = async (): Promise<boolean> => {
  const key = toPrivateKey(secret);
  return verify(null, message, toPublicKey(getRawPublicKey(key)), sign(null, message, key));
};

/** On the other chains, the guard passes the key to the client without computing with it. */
const trials: Readonly<Record<string, () => Promise<boolean>>> = {
  cometbft: tryEd25519,
  ethereum: tryBls,
  near: tryEd25519,
  solana: tryEd25519,
};

/** @throws Error if this machine cannot sign for the chain. */
export const makeTrialSignature = async ({ kind }: ChainConfig): Promise<void> => {
  if ((await trials[kind]?.()) === false) throw new Error('the signature is wrong');
};
