import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';

/**
 * Which user stands at the other end of a connection from 127.0.0.1, by the kernel's own tables.
 */

/** The second is 127.0.0.1 as a socket of IPv6 has it; Java uses those. */
const tables = {
  '/proc/net/tcp': '0100007F',
  '/proc/net/tcp6': '0000000000000000FFFF00000100007F',
};
const established = '01';
/** A read may skip a row while others come and go. */
const reads = 4;

/**
 * Uids by `PORT>PORT`. A socket that its owner has closed shows uid 0 and inode 0, and is nobody's.
 */
export const ownersIn = (table: string, loopback: string): [string, number][] =>
  table.split('\n').flatMap((row) => {
    const [, near = '', far = '', state, , , , uid, , inode] = row.trim().split(/\s+/);
    const ends = [near, far].map((end) => end.split(':'));
    if (state !== established || inode === '0' || ends.some(([host]) => host !== loopback)) {
      return [];
    }
    return [[ends.map(([, port = '']) => Number.parseInt(port, 16)).join('>'), Number(uid)]];
  });

const readOwners = async (): Promise<Map<string, number>> => {
  const found = await Promise.all(
    Object.entries(tables).map(async ([file, loopback]) =>
      ownersIn(await readFile(file, 'utf8').catch(() => ''), loopback),
    ),
  );
  return new Map(found.flat());
};

let last: Promise<unknown> = Promise.resolve();
let next: Promise<Map<string, number>> | null = null;

/**
 * Connections that come together share one read. It begins after they ask: an older one could show
 * a port's earlier owner.
 */
const ownersFromNow = (): Promise<Map<string, number>> => {
  next ??= last.then(() => {
    next = null;
    return readOwners();
  });
  last = next;
  return next;
};

/** Null when nobody can tell. */
export const ownerOf = async ({
  remoteAddress,
  remotePort,
  localPort,
}: Socket): Promise<number | null> => {
  if (remoteAddress !== '127.0.0.1') return null;
  for (let read = 0; read < reads; read += 1) {
    const uid = (await ownersFromNow()).get(`${remotePort}>${localPort}`);
    if (uid !== undefined) return uid;
  }
  return null;
};
