import * as z from 'zod';
import { jsonIn } from '../../adapters/os/reply.ts';
import type { ProposerSettings } from './config.ts';
import { askKeymanager, type KeymanagerPlace } from './keymanager-api.ts';

/**
 * Fee recipient, gas limit and graffiti of each key. A client keeps them for itself, and a machine
 * that has crashed hands nothing over. So the guard's file names them, and each import sets them.
 */

const fields = [
  { name: 'feeRecipient', route: 'feerecipient', wire: 'ethaddress' },
  { name: 'gasLimit', route: 'gas_limit', wire: 'gas_limit' },
  { name: 'graffiti', route: 'graffiti', wire: 'graffiti' },
] as const;
type ProposerField = (typeof fields)[number];

const told = z.object({ data: z.record(z.string(), z.unknown()) });

/** Clients write addresses with a checksum in their capitals, and fill graffiti up with zeroes. */
const normal = ({ name }: ProposerField, value: string): string =>
  name === 'feeRecipient' ? value.toLowerCase() : value.replace(/\0+$/, '');

/**
 * A block holds graffiti as 32 bytes, filled up with zeroes. Prysm 7.1.2 passes a shorter one on as
 * it is: its beacon node's REST API refuses that, and the key proposes no block.
 */
const onWire = ({ name }: ProposerField, value: string): string =>
  name === 'graffiti' ? value + '\0'.repeat(32 - Buffer.byteLength(value)) : value;

/** @throws when the client does not tell this very value afterwards. */
const setField = async (
  place: KeymanagerPlace,
  { key, field, value }: { key: string; field: ProposerField; value: string },
  signal: AbortSignal,
): Promise<void> => {
  const path = `/eth/v1/validator/${key}/${field.route}`;
  const body = { [field.wire]: onWire(field, value) };
  const { status } = await askKeymanager(place, { method: 'POST', path, body }, signal);
  if (status < 200 || status > 299) throw new Error(`the client answers HTTP ${status}`);
  const { text } = await askKeymanager(place, { method: 'GET', path }, signal);
  const found = told.safeParse(jsonIn(text)).data?.data[field.wire];
  if (typeof found !== 'string' || normal(field, found) !== normal(field, value)) {
    throw new Error('the client tells another value afterwards');
  }
};

/**
 * Sets all that the client takes, fee recipients first.
 * @returns the first setting that it did not take, for people; null when it took all.
 */
export const setProposers = async (
  place: KeymanagerPlace,
  of: {
    readonly publicKeys: readonly string[];
    readonly proposers: Readonly<Record<string, ProposerSettings>>;
  },
  signal: AbortSignal,
): Promise<string | null> => {
  let trouble: string | null = null;
  for (const field of fields) {
    for (const key of of.publicKeys) {
      const wanted = of.proposers[key]?.[field.name] ?? of.proposers['default']?.[field.name];
      if (wanted === undefined) continue;
      try {
        await setField(place, { key, field, value: String(wanted) }, signal);
      } catch (error) {
        trouble ??= `${field.name} of ${key} is not ${wanted}: ${(error as Error).message}`;
      }
    }
  }
  return trouble;
};
