import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import * as z from 'zod';
import { asFolderOwner, writeOwned } from '../../../../adapters/os/owned-files.ts';
import type { TransferContext } from '../../../interface/node/transfer.ts';
import { getBackfillRange, messagesUpTo } from '../../protocol/backfill.ts';
import { maxKeys, parseNode } from '../../config.ts';
import { writeMessages } from '../../keys/interchange.ts';
import { findOwnership, provideFolder, readExport, type ProtectionRecord } from './record.ts';

/** A slashing protection database, which only the client's own commands read and write. */

export const databasePlace = z.object({
  kind: z.literal('database'),
  client: z.string(),
  path: z.string(),
  commands: z.record(z.enum(['help', 'export', 'import']), z.array(z.string())),
});
type DatabasePlace = z.infer<typeof databasePlace>;

const helpMs = 60_000;
const commandMs = 900_000;

/** Beside the database, because a client in a container may see no other folder. */
export const getExchangeFile = (database: string): string =>
  join(dirname(database), 'baton-transfer', 'slashing_protection.json');

export const removeExchangeFolder = (database: string): void => {
  const folder = dirname(getExchangeFile(database));
  if (existsSync(folder)) asFolderOwner(folder, (path) => rmSync(path, { recursive: true }));
};

const withExchangeFile = async <T>(
  { client, path }: DatabasePlace,
  action: (file: string) => Promise<T>,
): Promise<T> => {
  const file = getExchangeFile(path);
  const owner = findOwnership(path);
  removeExchangeFolder(path);
  // The folder stays removable for its parent's owner, and a client that runs as root can use it.
  provideFolder(dirname(file), owner.uid === 0 ? findOwnership(file) : owner);
  try {
    if (client === 'Prysm') {
      // Prysm imports only into a file that exists.
      if (!existsSync(path)) writeOwned(path, '', owner);
      // It opens the first validator.db anywhere below --datadir, which could be a backup.
      const link = join(dirname(file), basename(path));
      asFolderOwner(link, (entry) => symlinkSync(join('..', basename(path)), entry));
    }
    return await action(file);
  } finally {
    removeExchangeFolder(path);
  }
};

/** Prysm fails to export an empty database. It also reports "no data" for some that are not. */
const isEmptyPrysm = (output: string, path: string, publicKeys: readonly string[]): boolean => {
  if (output.includes('genesis validators root is empty')) return true;
  if (!output.includes('No slashing protection data was found')) return false;
  const bytes = readFileSync(path);
  return !publicKeys.some((key) => bytes.includes(key.slice(2), 0, 'hex'));
};

export const openDatabase = (place: DatabasePlace, context: TransferContext): ProtectionRecord => {
  const { client, path, commands } = place;
  const { publicKeys, genesisValidatorsRoot, slotsPerEpoch } = parseNode(context.config.chain);
  const log = join(context.keptFolder, 'slashing-protection.log');

  /** @returns the end of the output if the command fails, and otherwise null. */
  const run = async (action: 'export' | 'import'): Promise<string | null> => {
    mkdirSync(context.keptFolder, { recursive: true, mode: 0o700 });
    context.print(`Running ${client}'s slashing protection ${action}.`);
    // Progress bars for many keys exceed the limit on a program's output.
    const command = ['sh', '-c', 'exec "$@" >"$0" 2>&1', log, ...commands[action]];
    const { exitCode } = await context.run(command, { timeoutMs: commandMs });
    if (exitCode === 0) return null;
    const output = stripVTControlCharacters(readFileSync(log).subarray(-2_000).toString());
    return `${client}'s ${action} failed or timed out with code ${exitCode} (see ${log}): ${output.trim().split('\n').at(-1)}`;
  };

  return {
    async check() {
      const { exitCode } = await context.run(commands.help, { timeoutMs: helpMs });
      if (exitCode === 0) return;
      const program = client === 'Nimbus' ? 'nimbus_beacon_node beside the client' : client;
      throw new Error(`the export command of ${program} does not run (code ${exitCode})`);
    },
    async read() {
      if (!existsSync(path)) return new Map();
      return withExchangeFile(place, async (file) => {
        const failure = await run('export');
        if (failure === null) return readExport(file, genesisValidatorsRoot);
        if (isEmptyPrysm(failure, path, publicKeys)) return new Map();
        throw new Error(failure);
      });
    },
    async raise(behind, floor) {
      // The shortest range, because Prysm syncs each block to disk while the validator is down.
      const range = getBackfillRange(maxKeys, slotsPerEpoch, client);
      const messages = new Map(
        [...behind].map(([key, history]) => [key, messagesUpTo(history, floor, range)]),
      );
      await withExchangeFile(place, async (file) => {
        writeOwned(file, writeMessages(messages, genesisValidatorsRoot), findOwnership(file));
        const failure = await run('import');
        if (failure !== null) throw new Error(failure);
      });
    },
  };
};
