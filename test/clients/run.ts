import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ethereumClients } from '../../local/prysm/install.ts';
import { privvalChecks } from './cometbft.ts';
import { lightningChecks } from './lightning.ts';
import { lnd } from './lightning-net.ts';

/**
 * `npm run clients [-- --only CHAIN,… --quick]`: builds the real clients, runs Baton against them,
 * and prints the table of docs/clients.md.
 */

const { values } = parseArgs({ options: { quick: { type: 'boolean' }, only: { type: 'string' } } });
const say = (line: string): void => void process.stderr.write(`${line}\n`);

const ethereumRun =
  (...args: string[]) =>
  async () => {
    const { status, stdout } = spawnSync(
      process.execPath,
      [join(import.meta.dirname, '../chain/ethereum/run.ts'), ...args],
      { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] },
    );
    return [`${status === 0 ? 'ok' : 'failed'} ${stdout}`];
  };

const cometbft = values.quick
  ? ['v0.38.26', 'v1.0.1']
  : ['v0.37.18', 'v0.38.26', 'v0.39.4', 'v0.40.1', 'v1.0.1'];
const meetings = [
  ...cometbft.map((version) => ({
    chain: 'cometbft',
    client: `CometBFT ${version}`,
    met: 'its own privval client questions the signer',
    run: () => privvalChecks(version),
  })),
  {
    chain: 'ethereum',
    client: ethereumClients,
    met: 'Electra, signer and keymanager: planned move, crash, keys that come back, probe, control',
    run: ethereumRun(),
  },
  {
    chain: 'lightning',
    client: `lnd ${lnd.version}`,
    met: 'on etcd: a payment after a planned move, a crash, and the old node’s return',
    run: () => lightningChecks(say),
  },
];

const known = [...new Set(meetings.map(({ chain }) => chain))];
const only = values.only?.split(',') ?? known;
if (only.some((chain) => !known.includes(chain))) {
  say(`--only is ${values.only}: expected some of ${known.join(',')}`);
  process.exit(2);
}
process.stdout.write('| chain | client | met for real | result |\n|---|---|---|---|\n');
for (const { chain, client, met, run } of meetings.filter((one) => only.includes(one.chain))) {
  const checks = await run().catch((error: Error) => [`failed: ${error.message.slice(-600)}`]);
  const failed = checks.filter((line) => !line.startsWith('ok '));
  process.stdout.write(
    `| ${chain} | ${client} | ${met} | ${failed.length > 0 ? 'failed' : 'passed'} |\n`,
  );
  for (const line of failed) say(`${client} ${line}`);
  if (failed.length > 0) process.exitCode = 1;
}
