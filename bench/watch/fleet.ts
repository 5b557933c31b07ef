import { toAddress } from '../../chains/cometbft/identity.ts';
import { validatorConfig, type ValidatorConfig } from '../../core/config/config.ts';
import { validatorId, type ValidatorId } from '../../core/safety/ids.ts';

/** The benchmark's fleet: CometBFT validators, with two vantages per chain. */

export const vantages = ['one', 'two'] as const;
/** The signatures in one commit, including those of the fleet's validators. */
export const committee = 100;

export const getValidatorId = (index: number): ValidatorId => validatorId.parse(`val-${index}`);
const getPublicKey = (index: number): string => {
  const key = Buffer.alloc(32, 7);
  key.writeUInt32BE(index);
  return key.toString('base64');
};
export const listAddresses = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, index) => toAddress(getPublicKey(from + index)));

/** @param urls the URLs of the chain's vantages, in order. */
export const buildConfig = (
  index: number,
  chainId: string,
  urls: readonly string[],
): ValidatorConfig =>
  validatorConfig.parse({
    id: getValidatorId(index),
    chain: { kind: 'cometbft', chainId, publicKey: getPublicKey(index) },
    holder: 'amber',
    nodes: ['i-0a11ce0000000001', 'i-0b0b000000000002'].map((id, position) => ({
      name: position === 0 ? 'amber' : 'birch',
      id,
      principal: `arn:aws:sts::123456789012:assumed-role/baton-node-${id}/${id}`,
    })),
    vantages: vantages.map((name, position) => ({ name, url: urls[position] })),
    policy: { approvers: ['role/baton-approver'] },
  });
