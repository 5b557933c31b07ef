import { EventEmitter } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { durationMs } from '../../../../core/safety/time.ts';
import { getSockets } from './loopback.ts';

/** What the kernel tells a guard about its client's files, in virtual time. */

const noticeMs = durationMs(5);
/** Emits the path of a folder, with the name of the file that has changed in it. */
export const folderChanges = new EventEmitter().setMaxListeners(0);

export const writeWatched = (file: string, text: string): void => {
  writeFileSync(file, text);
  folderChanges.emit(dirname(file), basename(file));
};

/** `fs.watch`, for what `writeWatched` writes. */
export const watch = (folder: string): EventEmitter => {
  const { clock } = getSockets();
  const watcher = new EventEmitter();
  const notify = (name: string): void => {
    void clock.sleep(noticeMs).then(() => watcher.emit('change', 'change', name));
  };
  folderChanges.on(folder, notify);
  return Object.assign(watcher, { close: () => folderChanges.off(folder, notify) });
};

/** A plain file with this text stands for a unix socket that has a listener. */
export const listening = 'listening';

/** `net.connect`, which carries no data. */
export const connect = (path: string): EventEmitter => {
  const socket = new EventEmitter();
  queueMicrotask(() => {
    if (existsSync(path) && readFileSync(path, 'utf8') === listening) socket.emit('connect');
    else socket.emit('error', Object.assign(new Error(path), { code: 'ECONNREFUSED' }));
  });
  return Object.assign(socket, { destroy: () => undefined });
};
