import { join } from 'node:path';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { joinWatermarks } from '../protocol/eip3076.ts';
import { getInterchangeWatermark } from '../keys/interchange.ts';
import { toEthereumWatermark, type EthereumWatermark } from '../protocol/watermark.ts';

/**
 * What the client signed before its hand-over, as an EIP-3076 file. It is a lower bound for good,
 * whereas watermark.json claims to be exact and is removed whenever it might not be.
 */

export const getCarriedFile = (stateDir: string): string => join(stateDir, 'carried-state.json');

/**
 * Null if no hand-over has carried anything.
 * @throws BatonError GuardRefused if the file is unreadable, in which case nothing may be signed.
 */
export const readCarriedWatermark = (stateDir: string): EthereumWatermark | null => {
  const file = getCarriedFile(stateDir);
  try {
    const text = readClientFile(file);
    return text === null ? null : getInterchangeWatermark(text);
  } catch (cause) {
    throw new BatonError('GuardRefused', `the sign state in ${file} cannot be read`, {
      cause,
      fix: "Replace it with an export of the client's slashing protection.",
    });
  }
};

export const raiseToCarried = (floor: Watermark, stateDir: string): EthereumWatermark =>
  joinWatermarks(readCarriedWatermark(stateDir), toEthereumWatermark(floor));
