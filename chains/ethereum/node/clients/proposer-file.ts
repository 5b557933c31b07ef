import * as z from 'zod';
import type { ClientView, RecipientSettings } from './client.ts';
import { readDocument } from './settings.ts';

/** Prysm, Teku and Lodestar share one format of proposer settings, as JSON or YAML. */

const entry = z.object({ fee_recipient: z.string().optional() });
const entries = z.record(z.string(), entry);
const proposerFile = z.object({
  proposer_config: entries.optional().catch(undefined),
  default_config: entry.optional().catch(undefined),
});

const toLookup = (found: z.infer<typeof entries> = {}): ((key: string) => string | undefined) => {
  const byKey = new Map(Object.entries(found).map(([key, value]) => [key.toLowerCase(), value]));
  return (key) => byKey.get(key)?.fee_recipient;
};

/** Undefined if it does not exist. @throws if it is not on this machine. */
export const readSettingsFile = ({ locate }: ClientView, path: string): unknown => {
  const file = locate(path);
  if (file === null) throw new Error(`${path} is not on this machine`);
  return readDocument(file, 'YAML');
};

/** For a file whose top level has an entry for each key. */
export const readEntries = (
  view: ClientView,
  path: string,
): NonNullable<RecipientSettings['stored']> =>
  toLookup(entries.parse(readSettingsFile(view, path) || {}));

/** @throws if the settings come from a URL, or cannot be read. */
export const readProposerFile = (
  view: ClientView,
  source: string | undefined,
): Pick<RecipientSettings, 'configured' | 'fallback'> => {
  if (source === undefined) return { fallback: undefined };
  // The URL may hold a token.
  if (/^https?:/.test(source)) throw new Error('its proposer settings come from a URL');
  const { data } = proposerFile.safeParse(readSettingsFile(view, source.replace(/^file:\/*/, '/')));
  if (!data) throw new Error(`${source} holds no proposer settings`);
  const hasKeys = Object.keys(data.proposer_config ?? {}).length > 0;
  return {
    ...(hasKeys && { configured: toLookup(data.proposer_config) }),
    fallback: data.default_config?.fee_recipient,
  };
};
