// The least that a signer in Node does: it polls its node, and signs and syncs once a second.
import { generateKeyPairSync, sign } from 'node:crypto';
import { closeSync, fsyncSync, openSync, renameSync, writeSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

const [rpc, folder] = process.argv.slice(2);
const { privateKey } = generateKeyPairSync('ed25519');
let status = {};

const sync = (path, content) => {
  const fd = openSync(path, content ? 'w' : 'r');
  if (content) writeSync(fd, content);
  fsyncSync(fd);
  closeSync(fd);
};

setInterval(() => get(`${rpc}/status`, async (response) => (status = await json(response))), 500);
setInterval(() => {
  sync(join(folder, 'next'), sign(null, Buffer.from(JSON.stringify(status)), privateKey));
  renameSync(join(folder, 'next'), join(folder, 'last'));
  sync(folder);
}, 1_000);
