import { getNodeCode } from '../../chains/registries/nodes.ts';
import type { ChainConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { DistressCode } from '../../core/guard/distress-codes.ts';
import { formatDistress, type Distress } from '../../core/guard/distress.ts';

/** Finds out that a guard cannot sign before a validator is stopped for its sake. */

const code: DistressCode = 'CannotSign';

export const findSigningFault = async (chain: ChainConfig): Promise<Distress | null> => {
  try {
    const isRight = await getNodeCode(chain).trySignature?.();
    if (isRight === false) throw new Error('the signature is wrong');
    return null;
  } catch (error) {
    const cause = (error as Error).message.replaceAll(/\s+/g, ' ').slice(0, 250);
    return {
      code,
      message: `the guard could not sign with a throwaway key on ${process.platform}-${process.arch} (${cause})`,
    };
  }
};

/** @throws BatonError GuardRefused. */
export const requireCanSign = async (chain: ChainConfig): Promise<void> => {
  const fault = await findSigningFault(chain);
  if (fault === null) return;
  throw new BatonError('GuardRefused', formatDistress(fault), {
    fix: 'Install the guard again from a fresh `baton eject`. It needs Linux on x64 or arm64 with glibc, and a folder that is not mounted noexec.',
  });
};

/** Releases depend on the code of the key inventory's distress, so that code stays first. */
export const withSigningFault = (
  keyDistress: Distress | null,
  fault: Distress | null,
): Distress | null =>
  keyDistress && fault
    ? { code: keyDistress.code, message: `${formatDistress(fault)}; ${keyDistress.message}` }
    : (keyDistress ?? fault);
