import { expect } from 'vitest';
import type { ChainKey } from '../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { makeConfig, systemdChain } from './core.ts';

export const key = (publicKey: string, network = 'main'): ChainKey => ({
  name: `ethereum ${network} ${publicKey}`,
  publicKey,
});
export const counter = (name: string): ChainKey => ({ name, publicKey: null });

export const oneKey = makeConfig();
export const daemon = { ...oneKey, chain: systemdChain };
export const keySet = (...publicKeys: string[]): ValidatorConfig => ({
  ...oneKey,
  chain: { kind: 'ethereum', publicKeys },
});

/** The rule throws this code, or nothing if it is null. The wording goes into a snapshot. */
export const expectRefusal = (
  rule: () => unknown,
  code: ErrorCode | null,
): BatonError | undefined => {
  let refusal: BatonError | undefined;
  try {
    rule();
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    refusal = error;
  }
  expect(refusal?.code ?? null).toBe(code);
  if (refusal) expect(`${refusal.message} | ${refusal.fix}`).toMatchSnapshot();
  return refusal;
};
