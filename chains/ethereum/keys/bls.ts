import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SecretKey } from '@chainsafe/blst';
import { bundledBlstNames } from '../../../adapters/os/native-libraries.ts';

/** BLS12-381 through blst. It is native code, so it is loaded only where keys are used. */

export interface BlsKey {
  /** `0x` and 96 hex digits. */
  readonly publicKey: string;
  /** Returns `0x` and 192 hex digits. @param root 32 bytes. */
  readonly sign: (root: Buffer) => string;
}

interface Blst {
  readonly SecretKey: typeof SecretKey;
}

let loaded: Blst | null = null;

// Not a string literal, so that bundlers leave the native code out. The guard ships its own copy.
const library = ['@chainsafe', 'blst'].join('/');

/** The library for this machine beside one of the programs, or null. */
export const findBundledBlst = (
  programs: readonly (string | undefined)[],
  { platform, arch }: Pick<NodeJS.Process, 'platform' | 'arch'> = process,
): string | null => {
  const name = bundledBlstNames[arch];
  if (platform !== 'linux' || name === undefined) return null;
  const files = programs.flatMap((program) =>
    program === undefined ? [] : [join(dirname(program), name)],
  );
  return files.find((file) => existsSync(file)) ?? null;
};

/** @throws if the file was not built for this machine. */
export const loadBlstFile = (file: string): Blst => {
  const module: { exports: Partial<Blst> } = { exports: {} };
  process.dlopen(module, file);
  const { SecretKey: secretKey } = module.exports;
  if (secretKey === undefined) throw new Error(`${file} is not the blst library`);
  return { SecretKey: secretKey };
};

/**
 * Loads the library. Signing itself is synchronous.
 * @throws if there is no build for this machine.
 */
export const loadBls = async (): Promise<(secret: Buffer) => BlsKey> => {
  const bundled = findBundledBlst([process.argv[1], process.execPath]);
  const blst = (loaded ??=
    bundled === null ? ((await import(library)) as Blst) : loadBlstFile(bundled));
  return (secret) => {
    const key: SecretKey = blst.SecretKey.fromBytes(secret);
    return { publicKey: key.toPublicKey().toHex(), sign: (root) => key.sign(root).toHex() };
  };
};

const secretBytes = 32;

/**
 * Parses a key file with 64 hex digits per line. The caller wipes the result.
 * @throws Error on any other content. The message never quotes the file.
 */
export const parseSecrets = (file: Buffer): Buffer[] => {
  const lines = file
    .toString('latin1')
    .split(/\s+/)
    .filter((line) => line !== '');
  const hexKeys = lines.map((line) => line.replace(/^0x/, ''));
  const invalidIndex = hexKeys.findIndex((hex) => !/^[0-9a-fA-F]{64}$/.test(hex));
  if (invalidIndex !== -1 || hexKeys.length === 0) {
    throw new Error(
      `the key file has no secret key of ${secretBytes * 2} hex digits in line ${invalidIndex + 1}`,
    );
  }
  return hexKeys.map((hex) => Buffer.from(hex, 'hex'));
};
