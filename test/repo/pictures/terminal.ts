import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { stringify } from 'yaml';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { html } from '../../../functions/console/html.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { createCosmosChain } from '../../support/chains/cosmos/chain.ts';

/** Runs `baton watch` at a pseudo-terminal against a simulated chain, and photographs its screen. */

const columns = 100;
const runMs = durationMs(70_000);
const failsAtMs = 45_000;
const seats = { 'hub-1': 30, 'hub-2': 57, 'hub-3': 112 };

const getMissRate = (seat: number, atMs: number): number => {
  if (seat === seats['hub-3'] && atMs > failsAtMs) return 1;
  return seat === seats['hub-2'] ? 0.04 : 0.002;
};

const startChain = async (): Promise<{ servers: Server[]; validators: object[] }> => {
  const chain = createCosmosChain({ chainId: 'example-1', blockMs: 1_000, missRate: getMissRate });
  const startedMs = clock.monotonicMs();
  const servers: Server[] = [];
  const vantages: object[] = [];
  for (const name of ['own', 'public']) {
    const server = createServer(({ url: path = '/' }, response) => {
      const { status, text } = chain.respond({ path }, clock.monotonicMs() - startedMs);
      response.writeHead(status, { 'content-type': 'application/json' }).end(text);
    });
    servers.push(server);
    vantages.push({ name, url: await listen(server) });
  }
  const validators = Object.entries(seats).map(([id, seat]) => ({
    id,
    chain: chain.getConfig(seat),
    vantages,
  }));
  return { servers, validators };
};

/** The last whole frame, with its colour codes. */
const captureScreen = async (): Promise<string> => {
  const { servers, validators } = await startChain();
  const cwd = mkdtempSync(join(tmpdir(), 'baton-picture-'));
  const file = stringify({ version: 1, validators }, { aliasDuplicateObjects: false });
  writeFileSync(join(cwd, 'validators.yaml'), file);
  const command = `stty cols ${columns} rows 26; exec "$NODE" "$BATON" watch --state state.json`;
  const terminal = spawn('script', ['-qec', command, '/dev/null'], {
    cwd,
    env: {
      PATH: process.env['PATH'],
      TERM: 'xterm',
      LANG: 'C.UTF-8',
      NODE: process.execPath,
      BATON: join(root, 'cli', 'baton.ts'),
    },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(terminal, 'close');
  let output = '';
  terminal.stdout.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  try {
    await Promise.race([clock.sleep(runMs), closed]);
    const frame = output.split('\u001B[H').findLast((text) => text.includes('Ctrl-C'));
    if (!frame?.includes('failing'))
      throw new Error(`baton watch showed no failure: ${frame ?? output}`);
    return frame;
  } finally {
    if (terminal.exitCode === null) terminal.stdin.end('\x03');
    await closed;
    await Promise.all(servers.map(closeServer));
    rmSync(cwd, { recursive: true });
  }
};

const styleSheet = `
  body { margin: 0 }
  pre { display: inline-block; margin: 0; padding: 16px 20px; width: ${columns}ch;
    font: 14px/1.45 'DejaVu Sans Mono', monospace; background: #0d1117; color: #e6edf3 }
  .c1 { font-weight: bold } .c2 { color: #9198a1 } .c31 { color: #ff7b72 }
  .c32 { color: #3fb950 } .c33 { color: #d29922 } .c36 { color: #39c5cf }`;

export const photographWatch = async (browser: Browser): Promise<Buffer> => {
  const [first = '', ...parts] = (await captureScreen()).replaceAll('\r', '').split('\u001B[');
  const spans = parts.map((part) => {
    const [, code, kind, text] = /^([?\d]*)([A-Za-z])(.*)$/s.exec(part) ?? [];
    return html`<span class="${kind === 'm' ? `c${code}` : ''}">${text ?? ''}</span>`;
  });
  const page = await browser.newPage({ deviceScaleFactor: 1.5 });
  await page.setContent(html`<pre>${['$ baton watch\n', first, spans]}</pre>`.text);
  await page.addStyleTag({ content: styleSheet });
  return page.locator('pre').screenshot();
};
