import type { LayoutContext } from '../../../interface/node/layout.ts';
import { listClients } from './find-client.ts';
import { listFiles } from './key-files.ts';
import { locateAll } from './paths.ts';

/** Leaves out the places that are missing or empty. */
export const listPasswordPlaces = (context: Pick<LayoutContext, 'launch' | 'home'>): string[] =>
  [...listClients(context, 'running'), ...listClients(context, 'next')].flatMap((client) => {
    // The mode changes only the conflicts.
    const sources = client.rules.findKeys(client.view, 'signer');
    const places = [
      sources.importPasswordFile,
      ...(sources.walletPasswordFiles ?? []),
      ...(sources.passwordFolders ?? []).map(({ passwords }) => passwords),
      sources.keyList,
    ];
    return locateAll(
      client,
      places.filter((place) => place && listFiles(client.view, place).length > 0),
    );
  });
