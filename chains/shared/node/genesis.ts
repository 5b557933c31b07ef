import { dirname, join } from 'node:path';
import { readFileStart } from '../../../adapters/os/client-files.ts';
import { readPath, tryParseAnyJson } from '../../../core/parse.ts';
import { toOneLine } from '../../../core/safety/text.ts';

/** A genesis file may have gigabytes, and its chain id is usually near the start. */
const startBytes = 65_536;

/** Undefined if the file does not tell. */
export const readChainId = (genesisFile: string): string | undefined => {
  const start = readFileStart(genesisFile, startBytes) ?? '';
  // Where the fields are sorted, the state comes first, and names the chains of IBC clients.
  const [header = ''] = start.split('"app_state"');
  const found =
    readPath(tryParseAnyJson(start), ['chain_id']) ??
    /"chain_id"\s*:\s*"([^"]+)"/.exec(header)?.[1];
  return typeof found === 'string' ? toOneLine(found) : undefined;
};

/**
 * One machine may run nodes of several networks. Undefined unless both ids are known, and differ.
 * @param file any file in the folder of the node's genesis.json.
 */
export const findNetworkBeside = (
  file: string,
  chainId: string | undefined,
): string | undefined => {
  const found = readChainId(join(dirname(file), 'genesis.json'));
  return chainId === undefined || found === chainId ? undefined : found;
};
