import { readFileStart } from '../../../adapters/os/client-files.ts';
import { readPath, tryParseAnyJson } from '../../../core/parse.ts';

/** A genesis file may have gigabytes, and its chain id is usually near the start. */
const startBytes = 65_536;

/** One machine may run nodes of several networks. False if the file does not tell. */
export const isOtherNetwork = (genesisFile: string, chainId: string | undefined): boolean => {
  const start = readFileStart(genesisFile, startBytes) ?? '';
  // Where the fields are sorted, the state comes first, and names the chains of IBC clients.
  const [header = ''] = start.split('"app_state"');
  const found =
    readPath(tryParseAnyJson(start), ['chain_id']) ??
    /"chain_id"\s*:\s*"([^"]+)"/.exec(header)?.[1];
  return found !== undefined && found !== chainId;
};
