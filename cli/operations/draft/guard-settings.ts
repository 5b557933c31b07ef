import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { FieldError } from '../../../core/config/field-error.ts';
import type { InstallAnswers } from './answers.ts';
import { identifyNetwork } from '../../../core/config/networks.ts';

/** Turns the answers about a node's software into `chain` of its guard's file. */

export type GuardSettings = Record<string, unknown>;

export const formatSettings = (settings: GuardSettings): string =>
  `${JSON.stringify(settings, null, 2)}\n`;

export const proposeUnit = (chain: ChainConfig): string | undefined => {
  const daemon = identifyNetwork(chain)?.daemon;
  return daemon === undefined ? undefined : `${daemon}.service`;
};

/** In the folder that `RuntimeDirectory=` gives a unit of that name. */
export const proposeSocket = (unit: string): string =>
  `/run/${unit.replace(/\.service$/, '').slice(0, 60)}/privval.sock`;

export const mergeSettings = (base: GuardSettings, changes: GuardSettings = {}): GuardSettings => {
  const merged = Object.entries(changes).map(([field, value]) => {
    const old = base[field];
    return [field, isRecord(old) && isRecord(value) ? mergeSettings(old, value) : value] as const;
  });
  return { ...base, ...Object.fromEntries(merged) };
};

export const omitSettings = (settings: unknown, fields: readonly string[]): GuardSettings =>
  Object.fromEntries(Object.entries(settings ?? {}).filter(([field]) => !fields.includes(field)));

const placeFeeRecipients = (
  { kind, mode }: GuardSettings,
  feeRecipients: readonly string[] | undefined,
): GuardSettings => {
  if (feeRecipients === undefined) return {};
  if (mode === 'signer') return { feeRecipients };
  if (mode === 'keymanager' && feeRecipients.length === 1) {
    return { keymanager: { proposers: { default: { feeRecipient: feeRecipients[0] } } } };
  }
  throw new FieldError(
    'InputInvalid',
    kind === 'ethereum'
      ? 'feeRecipients lists several addresses, and mode keymanager has one default'
      : `feeRecipients is for Ethereum, not for ${String(kind)}`,
    {
      path: ['feeRecipients'],
      field: 'feeRecipients',
      fix: 'Change feeRecipients in the answers file.',
    },
  );
};

/** @throws BatonError InputInvalid. */
export const applyGuardAnswers = (
  defaults: GuardSettings,
  { feeRecipients, guard, guards }: InstallAnswers,
  node: string,
): GuardSettings =>
  [placeFeeRecipients(defaults, feeRecipients), guard, guards?.[node]].reduce<GuardSettings>(
    (settings, changes) => mergeSettings(settings, changes),
    defaults,
  );
