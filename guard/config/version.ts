/**
 * The build's version, which `--version` prints. The bundler defines it
 * (infra/build/bundle-guard.ts).
 */
declare const BATON_GUARD_VERSION: string | undefined;

export const guardVersion: string =
  typeof BATON_GUARD_VERSION === 'string' ? BATON_GUARD_VERSION : 'not bundled';

/**
 * The format of the watermark file. It increases with every change that an older guard cannot read,
 * and the installer refuses to downgrade across it.
 */
export const stateFormat = 1;
