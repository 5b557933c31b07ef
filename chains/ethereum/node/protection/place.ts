import { existsSync, lstatSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import type { TransferContext } from '../../../interface/node/transfer.ts';
import type { Client } from '../clients/client.ts';
import { parseNode } from '../../config.ts';
import { databasePlace, getExchangeFile, openDatabase } from './database.ts';
import type { ProtectionRecord } from './record.ts';
import { openYamlFiles, yamlPlace } from './yaml-files.ts';

/** Where each client keeps its slashing protection. It is JSON, so that it outlives the process. */

export const protectionPlace = z.discriminatedUnion('kind', [yamlPlace, databasePlace]);
export type ProtectionPlace = z.infer<typeof protectionPlace>;

const repeatSettings = ({ settings }: Client, names: readonly string[]): string[] =>
  names.flatMap((name) => settings.list(name).map((value) => `--${name}=${value}`));

type BuildArgs = (client: Client, action: 'export' | 'import', file: string) => string[];

const argsByClient: Readonly<Record<Exclude<Client['name'], 'Teku'>, BuildArgs>> = {
  Lighthouse: (client, action, file) => [
    ...client.program,
    ...repeatSettings(client, ['network', 'testnet-dir']),
    ...['account', 'validator', `--validator-dir=${dirname(client.slashingProtection.seen)}`],
    ...['slashing-protection', action, file],
  ],
  Lodestar: (client, action, file) => [
    ...client.program,
    ...['validator', 'slashing-protection', action, `--file=${file}`],
    `--dataDir=${client.dataFolder.seen}`,
    `--validatorsDbDir=${client.slashingProtection.seen}`,
    ...repeatSettings(client, ['network', 'paramsFile', 'beaconNodes']),
  ],
  // Only the beacon node's program has this command.
  Nimbus: ({ program, dataFolder, slashingProtection }, action, file) => [
    ...program.map((word) => word.replace(/nimbus_validator_client$/, 'nimbus_beacon_node')),
    ...['slashingdb', action, file],
    `--data-dir=${dataFolder.seen}`,
    `--validators-dir=${dirname(slashingProtection.seen)}`,
  ],
  Prysm: ({ program }, action, file) => [
    ...program,
    ...['slashing-protection-history', action, '--accept-terms-of-use'],
    `--datadir=${dirname(file)}`,
    action === 'export'
      ? `--slashing-protection-export-dir=${dirname(file)}`
      : `--slashing-protection-json-file=${file}`,
  ],
};

/** A record on a disk that is not mounted must not pass for one that was never written. */
const requireNoBrokenLink = (path: string): void => {
  if (existsSync(path)) return;
  if (lstatSync(path, { throwIfNoEntry: false })) throw new Error(`${path} is a broken link`);
  requireNoBrokenLink(dirname(path));
};

/** @throws if the record is out of reach. */
export const locateProtection = (client: Client | null): ProtectionPlace => {
  if (client === null) throw new Error('the unit starts no client that Baton knows');
  const { name, invocation, settings, slashingProtection } = client;
  if (settings.failure !== null) throw new Error(settings.failure);
  const { local: path, seen } = slashingProtection;
  if (path === null) throw new Error(`${seen} cannot be found on this machine`);
  requireNoBrokenLink(path);
  if (name === 'Teku') return { kind: 'yaml', client: name, path };
  // Prysm's own commands look for its minimal database one folder too deep.
  const minimal = join(dirname(path), 'validator-client-data');
  if (name === 'Prysm' && !existsSync(path) && existsSync(minimal)) {
    return { kind: 'yaml', client: name, path: join(minimal, 'slashing-protection') };
  }
  const toCommand = (action: 'export' | 'import', ...more: string[]): string[] =>
    invocation.toCommand([...argsByClient[name](client, action, getExchangeFile(seen)), ...more]);
  const commands = {
    help: toCommand('export', '--help'),
    export: toCommand('export'),
    import: toCommand('import'),
  };
  return { kind: 'database', client: name, path, commands };
};

export const openProtection = (
  place: ProtectionPlace,
  context: TransferContext,
): ProtectionRecord =>
  place.kind === 'yaml'
    ? openYamlFiles(place, parseNode(context.config.chain))
    : openDatabase(place, context);
