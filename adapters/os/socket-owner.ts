import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { logUnlessMissing } from './failure-log.ts';

/** Finds the user behind a local socket, using the kernel's socket tables. */

/** The second address is 127.0.0.1 mapped to IPv6, which Java uses. */
const tables = {
  '/proc/net/tcp': '0100007F',
  '/proc/net/tcp6': '0000000000000000FFFF00000100007F',
};
const established = '01';
const listening = '0A';
/** A read may skip a row while other sockets open and close. */
const maxReads = 4;

interface Endpoint {
  /** In the table's hexadecimal form. */
  readonly host: string;
  readonly port: number;
}

interface SocketRow {
  readonly local: Endpoint;
  readonly remote: Endpoint;
  readonly uid: number;
  readonly inode: number;
}

const parseEndpoint = (text: string): Endpoint => {
  const [host = '', port = ''] = text.split(':');
  return { host, port: Number.parseInt(port, 16) };
};

const parseRows = (table: string, wantedState: string): SocketRow[] =>
  table.split('\n').flatMap((row) => {
    const [, local = '', remote = '', state, , , , uid, , inode] = row.trim().split(/\s+/);
    if (state !== wantedState) return [];
    const ends = { local: parseEndpoint(local), remote: parseEndpoint(remote) };
    return [{ ...ends, uid: Number(uid), inode: Number(inode) }];
  });

/**
 * Uids keyed by `PORT>PORT`. A socket that its owner has closed shows uid 0 and inode 0, and is
 * skipped.
 */
export const parseOwners = (table: string, loopback: string): [string, number][] =>
  parseRows(table, established)
    .filter(({ local, remote }) => local.host === loopback && remote.host === loopback)
    .filter(({ inode }) => inode !== 0)
    .map(({ local, remote, uid }) => [`${local.port}>${remote.port}`, uid]);

/** A machine without IPv6 has no table for it. */
const readTable = (file: string): Promise<string> =>
  readFile(file, 'utf8').catch((error: unknown) => {
    logUnlessMissing('Reading the socket table', error);
    return '';
  });

const readOwners = async (): Promise<Map<string, number>> => {
  const owners = await Promise.all(
    Object.entries(tables).map(async ([file, loopback]) =>
      parseOwners(await readTable(file), loopback),
    ),
  );
  return new Map(owners.flat());
};

let lastRead: Promise<unknown> = Promise.resolve();
let nextRead: Promise<Map<string, number>> | null = null;

/**
 * Concurrent callers share one read. It starts after they call, because an older read could show a
 * port's previous owner.
 */
const readFreshOwners = (): Promise<Map<string, number>> => {
  nextRead ??= lastRead.then(() => {
    nextRead = null;
    return readOwners();
  });
  lastRead = nextRead;
  return nextRead;
};

/** Returns null if the user cannot be determined. */
export const findPeerUid = async ({
  remoteAddress,
  remotePort,
  localPort,
}: Socket): Promise<number | null> => {
  if (remoteAddress !== '127.0.0.1') return null;
  for (let attempt = 0; attempt < maxReads; attempt += 1) {
    const uid = (await readFreshOwners()).get(`${remotePort}>${localPort}`);
    if (uid !== undefined) return uid;
  }
  return null;
};

/** Null unless the listeners on this port have one user. */
export const findListenerUid = async (port: number): Promise<number | null> => {
  const texts = await Promise.all(Object.keys(tables).map(readTable));
  const uids = parseRows(texts.join('\n'), listening)
    .filter(({ local }) => local.port === port)
    .map(({ uid }) => uid);
  return new Set(uids).size === 1 ? (uids[0] ?? null) : null;
};
