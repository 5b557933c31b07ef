import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromBase58 } from '../../../chains/shared/keys/base58.ts';
import { toAddress } from '../watch/rpc-network.ts';

/**
 * Validators that exist in the test validator's genesis and never run, so that the real node reports
 * them as delinquent, skips their slots, or refuses to admit them.
 */

const sol = 1_000_000_000;
/** The generator of BLS12-381's G1, which is a valid public key. */
const blsKey =
  '97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb';

/** The running validator has 1,000,000 SOL of stake. */
const absentees = {
  dead: { stake: 200_000 * sol, voteLamports: 20 * sol, hasBlsKey: true },
  unready: { stake: 1_000 * sol, voteLamports: sol / 2, hasBlsKey: false },
} as const;
export type Absentee = keyof typeof absentees;

export const getAbsentee = (name: Absentee): { identity: string; voteAccount: string } => ({
  identity: toAddress(`identity of ${name}`),
  voteAccount: toAddress(`vote account of ${name}`),
});

const u64 = (value: number | bigint): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
};

/** `VoteStateVersions::V4` in bincode, without votes. */
const encodeVoteState = (identity: Buffer, hasBlsKey: boolean): Buffer => {
  const authorities = [identity, identity, identity, identity];
  const commissions = Buffer.alloc(12);
  const key = Buffer.from(hasBlsKey ? `01${blsKey}` : '00', 'hex');
  const votesAndRoot = Buffer.alloc(9);
  const voters = [u64(1), u64(0), identity];
  const version = Buffer.of(3, 0, 0, 0);
  return Buffer.concat([version, ...authorities, commissions, key, votesAndRoot, ...voters], 3_762);
};

/** `StakeStateV2::Stake` in bincode. The highest activation epoch means active from genesis. */
const encodeStake = (owner: Buffer, voteAccount: Buffer, stake: number): Buffer => {
  const never = u64(2n ** 64n - 1n);
  const meta = [u64(2_282_880), owner, owner, Buffer.alloc(48)];
  return Buffer.concat(
    [Buffer.of(2, 0, 0, 0), ...meta, voteAccount, u64(stake), never, never],
    200,
  );
};

/** Writes their accounts into the folder. @returns the flags that load them. */
export const writeAbsentees = (folder: string): string[] =>
  Object.entries(absentees).flatMap(([name, { stake, voteLamports, hasBlsKey }]) => {
    const { identity, voteAccount } = getAbsentee(name as Absentee);
    const key = fromBase58(identity);
    const accounts = [
      [identity, '1'.repeat(32), sol / 10, Buffer.alloc(0)],
      [voteAccount, 'Vote'.padEnd(43, '1'), voteLamports, encodeVoteState(key, hasBlsKey)],
      [
        toAddress(`stake of ${name}`),
        'Stake'.padEnd(43, '1'),
        stake + sol,
        encodeStake(key, fromBase58(voteAccount), stake),
      ],
    ] as const;
    return accounts.flatMap(([pubkey, owner, lamports, bytes]) => {
      const data = [bytes.toString('base64'), 'base64'];
      const account = { lamports, data, owner, executable: false, rentEpoch: 0 };
      const file = join(folder, `${pubkey}.json`);
      writeFileSync(file, JSON.stringify({ pubkey, account }));
      return ['--account', pubkey, file];
    });
  });
