import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { findListenerUid } from '../../../../adapters/os/socket-owner.ts';
import { findLocalUrl } from '../../../shared/node/local-url.ts';
import { parseToken, type KeymanagerEndpoint } from '../keymanager-api.ts';
import type { Client } from './client.ts';

/** A client's keymanager API, as its own settings describe it. */

const maxTokenBytes = 4_096;

/**
 * The client's user may edit those settings. So root sends a file's content only to a listener whose
 * user owns that file.
 * @returns null if the API is off, or cannot be used.
 */
export const findOwnApi = async (client: Client): Promise<KeymanagerEndpoint | null> => {
  const { rules, view, invocation } = client;
  if (!rules.apiOptions.some((option) => view.settings.isOn(option))) return null;
  const api = rules.findApi(view);
  const url = findLocalUrl(invocation, /^\d+$/.exec(api?.port ?? '')?.[0]);
  const file = api?.tokenFile === undefined ? null : view.locate(api.tokenFile);
  if (url === null || file === null) return null;
  const uid = await findListenerUid(Number(new URL(url).port));
  if (uid === null) return null;
  const fd = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(fd);
    if (!stats.isFile() || stats.uid !== uid || stats.size > maxTokenBytes) return null;
    const token = parseToken(readFileSync(fd));
    return /^[\w.-]+$/.test(token) ? { url, tokenFile: null, token } : null;
  } finally {
    closeSync(fd);
  }
};
