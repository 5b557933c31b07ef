import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../../adapters/os/commands.ts';
import { toHistory } from '../../../chains/ethereum/protocol/eip3076.ts';
import { writeInterchange } from '../../../chains/ethereum/keys/interchange.ts';
import type { EthereumWatermark } from '../../../chains/ethereum/protocol/watermark.ts';
import type { ClientLaunch } from '../../../chains/interface/node/launch.ts';
import type { StateTransfer, TransferContext } from '../../../chains/interface/node/transfer.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { timing } from '../../../core/safety/timing.ts';
import { chainRoot, publicKeys } from './ethereum.ts';

/** The guard's state folder is `state` in `home`. */
export const makeTransferContext = (
  home: string,
  chain: ChainConfig,
  launch: ClientLaunch,
): TransferContext => {
  const stateDir = join(home, 'state');
  mkdirSync(stateDir, { recursive: true });
  const paths = { stateDir, keyDir: join(home, 'run') };
  return {
    config: { chain, unit: 'client.service', paths, timing: timing.parse({}) },
    launch,
    home: undefined,
    signal: new AbortController().signal,
    keptFolder: join(stateDir, 'hand-over'),
    stateFile: undefined,
    run: runCommand,
    print: () => undefined,
  };
};

/** As in a hand-over that is killed and repeated: the plan is stored, and the client has stopped. */
export const carryTwice = async (
  transfer: StateTransfer,
  context: TransferContext,
): Promise<unknown> => {
  const planned: unknown = JSON.parse(JSON.stringify(await transfer.plan(context)));
  const stopped = { ...context, stateFile: undefined, launch: { ...context.launch, running: [] } };
  await transfer.carry(stopped, planned);
  await transfer.carry(stopped, planned);
  return planned;
};

export const signerNode = {
  kind: 'ethereum',
  mode: 'signer',
  publicKeys,
  genesisValidatorsRoot: chainRoot,
  slotsPerEpoch: 8,
  beacon: 'http://127.0.0.1:9',
  signerPort: 9_000,
} as const;

export const atEpoch = (target: number): EthereumWatermark => ({
  kind: 'eip3076',
  slot: target * 8,
  source: target - 1,
  target,
});

export const writeExport = (
  file: string,
  watermark: EthereumWatermark,
  { keys = publicKeys, root = chainRoot }: { keys?: readonly string[]; root?: string } = {},
): string => {
  const histories = new Map(keys.map((key) => [key, toHistory(watermark)]));
  writeFileSync(file, writeInterchange(histories, root));
  return file;
};
