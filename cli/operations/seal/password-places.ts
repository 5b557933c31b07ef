import { dirname, join } from 'node:path';
import * as z from 'zod';
import type { FileSource } from '../../../adapters/os/file-source.ts';
import { tryParseJson } from '../../../core/parse.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { SshHost } from '../ssh/host.ts';
import { usualPasswords } from '../../../chains/ethereum/node/clients/contents.ts';

/**
 * Where an Ethereum client may keep the passwords of its keys. These are only candidates: a place
 * counts once its password has opened a key.
 */

const maxFileBytes = 1_000_000;
const namedPlaces = z.array(z.string().startsWith('/'));

/** A guard before 0.5.0 lacks this command, which leaves the default places. */
const listNamedPlaces = async (host: SshHost, id: ValidatorId): Promise<string[]> => {
  const script = `/opt/baton/${id}/current/run --config /etc/baton/${id}.json --hand passwords || true`;
  const output = await host.run(script, { action: "reading the client's settings" });
  return tryParseJson(namedPlaces, String(output)) ?? [];
};

/** The default places of Prysm, Teku, Lighthouse, and Nimbus or Lodestar, beside a key file. */
const listDefaultPlaces = (keyFile: string): string[] => {
  const folder = dirname(keyFile);
  if (folder.endsWith('/accounts')) return usualPasswords.map((name) => join(folder, name));
  if (folder.endsWith('/key-manager/local')) return [`${folder}-passwords`];
  return [
    join(folder, 'validator_definitions.yml'),
    join(folder, '../validator_definitions.yml'),
    join(folder, '../../secrets'),
  ];
};

export interface ClientFacts {
  readonly validator: ValidatorId;
  /** Where the client has, or had, its key files. */
  readonly keyFiles: readonly string[];
}

/** @returns the files and folders that exist, the likeliest first. `source` has loaded the files. */
export const listPasswordPlaces = async (
  host: SshHost,
  source: FileSource,
  { validator, keyFiles }: ClientFacts,
): Promise<string[]> => {
  const named = await listNamedPlaces(host, validator);
  const places = [...new Set([...named, ...keyFiles.flatMap(listDefaultPlaces)])];
  await source.load(places, { depth: 0, maxBytes: { '*': maxFileBytes } });
  return places.filter((place) => source.stat(place) !== null);
};
