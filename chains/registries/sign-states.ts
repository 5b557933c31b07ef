import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { tryParseAnyJson } from '../../core/parse.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { getChain, registry } from './chains.ts';

/**
 * Imports and exports the sign states of other signers. A format is recognized by its shape,
 * because no chain is configured yet when `baton seal` runs.
 */

const stateFormats = Object.values(registry).flatMap(({ states }) => states ?? []);

/**
 * The watermark that covers another signer's state, rounded up.
 * @throws BatonError InputInvalid.
 */
export const importState = (text: string): Watermark => {
  const value = tryParseAnyJson(text);
  const format = stateFormats.find(({ matches }) => matches(value));
  if (format) return format.from(text);
  throw new BatonError(
    'InputInvalid',
    value === undefined ? 'the sign state is not JSON' : 'the sign state has an unknown format',
    {
      field: '--state',
      fix: 'Pass priv_validator_state.json, the state file of tmkms or horcrux, or an EIP-3076 interchange file.',
    },
  );
};

/**
 * Returns a function that formats a watermark as another signer's state file.
 * @throws BatonError InputInvalid if the chain has no such format.
 */
export const getStateWriter = (
  config: ValidatorConfig,
  format: string,
): ((watermark: Watermark) => string) => {
  const converters = getChain(config).states?.to ?? {};
  const convert = Object.hasOwn(converters, format) ? converters[format] : undefined;
  if (convert) return (watermark) => JSON.stringify(convert(watermark, config.chain), null, 2);
  const expected =
    Object.keys(converters).join(', ') ||
    `no format, because Baton cannot export one for ${config.chain.kind}`;
  throw new BatonError(
    'InputInvalid',
    `--format is "${format.slice(0, 40)}": expected ${expected}`,
    {
      field: '--format',
      fix: `baton export-state ${config.id} --format FORMAT, with one of these.`,
    },
  );
};
