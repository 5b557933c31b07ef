import { createHash } from 'node:crypto';
import { fromBase58 } from '../../shared/keys/base58.ts';
import { accountBytes, readAccount } from './scale.ts';

const checksumBytes = 2;
/** A network prefix of one or two bytes, the account and the checksum, in base58. */
const ss58Pattern = /^[1-9A-HJ-NP-Za-km-z]{46,50}$/;

/** The account in lower-case hex, from hex or an SS58 address of any network. Otherwise null. */
export const parseAccount = (text: string): string | null => {
  if (/^(0x)?[0-9a-f]{64}$/i.test(text)) return `0x${text.slice(-64).toLowerCase()}`;
  if (!ss58Pattern.test(text)) return null;
  const bytes = fromBase58(text);
  const prefixBytes = bytes.readUInt8(0) < 64 ? 1 : 2;
  const payload = bytes.subarray(0, prefixBytes + accountBytes);
  const digest = createHash('blake2b512').update('SS58PRE').update(payload).digest();
  const isValid = digest.subarray(0, checksumBytes).equals(bytes.subarray(payload.length));
  return isValid ? readAccount(bytes, prefixBytes) : null;
};
