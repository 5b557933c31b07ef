import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { systemClock } from '../../../adapters/os/clock.ts';
import { PlainCometbft } from '../../support/chains/plain-cometbft.ts';

/** Runs inside a machine: a chain whose first validator is down, and a chat that logs its messages. */

const chain = new PlainCometbft(systemClock);
chain.stop(0);
createServer(chain.handle).listen(26657, '127.0.0.1');
createServer((request, response) => {
  void text(request).then((body) => {
    appendFileSync('/root/chat', `${body}\n`);
    response.end('ok');
  });
}).listen(8080, '127.0.0.1');
