import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { callRpc } from '../../../../chains/shared/rpc/rpc.ts';
import { fetchIdentity } from '../../../../chains/solana/protocol/node-rpc.ts';
import { votesFile } from '../../../../chains/solana/node/saved-votes.ts';
import { unit, unitFile, validator, type Site } from '../hand-over/site.ts';
import { exitCodes, guardUnit, type ValidatorMachine } from '../hand-over/validator-machine.ts';
import { waitFor } from '../hand-over/wait.ts';
import {
  command,
  files,
  formatSettings,
  getRpcUrl,
  keys,
  ledger,
  rpcTimeout,
  type Leader,
} from './site.ts';
import type { AgaveStack } from './stack.ts';
import { waitForSync } from './votes.ts';

/** The hand-over, and moves without Baton. Each begins while amber votes with its own key. */

export interface AgaveRig {
  readonly amber: ValidatorMachine;
  readonly birch: ValidatorMachine;
  readonly leader: Leader;
  readonly site: Site;
  readonly stack: AgaveStack;
  /** Records what the event cost, under this name. `voter` must vote afterwards. */
  readonly measure: (
    name: string,
    voter: ValidatorMachine,
    event: () => Promise<unknown>,
  ) => Promise<void>;
}

export const setIdentity = `setpriv --reuid=sol ${command} -l ${ledger} set-identity`;

/** What an operator's own script does. Both nodes already have the voter. */
const moveByScript = async (from: ValidatorMachine, to: ValidatorMachine): Promise<void> => {
  const tower = votesFile(ledger, keys.staked.address, 'tower');
  await from.must(`${setIdentity} ${files.spare}`);
  copyFileSync(join(from.root, tower), join(to.root, tower));
  await to.must(`chown sol: ${tower} && ${setIdentity} --require-tower ${files.staked}`);
};

/** The hand-over refuses a unit with which the real program exits. */
const checkXdp = async (birch: ValidatorMachine): Promise<void> => {
  const wrong = formatSettings('birch')[unitFile]?.replace(/(?<=ExecStart=)\S+/, command);
  await birch.edit({ [unitFile]: wrong?.replace(/--(no-xdp|allow-private-addr)/g, '') ?? '' });
  assert.match(await birch.runInstaller('--hand-over', exitCodes.refused), /CAP_NET_RAW/);
  const { stderr } = await birch.sh(
    `setpriv --reuid=sol ${command} --identity ${files.spare} --ledger /tmp/xdp --log - --dynamic-port-range 9000-9050`,
  );
  assert.match(stderr, /CAP_NET_RAW/);
};

const readIdentity = ({ name }: ValidatorMachine): Promise<string> =>
  fetchIdentity(callRpc, getRpcUrl(name), rpcTimeout());

export const stopAndStartGuard = async (holder: ValidatorMachine): Promise<void> => {
  await holder.must(`systemctl stop ${guardUnit}`);
  assert.notEqual(await readIdentity(holder), keys.staked.address);
  await holder.must(`systemctl start ${guardUnit}`);
  await waitFor(
    'the staked identity',
    async () => (await readIdentity(holder)) === keys.staked.address,
  );
};

export const protect = async ({ amber, birch, site, stack, measure }: AgaveRig): Promise<void> => {
  await birch.must(`rm ${files.staked} ${files.voter}`);
  await birch.edit(formatSettings('birch'));
  await birch.must(`systemctl restart ${unit}`);
  await waitForSync(birch);
  await Promise.all([amber.installGuard(), birch.installGuard()]);
  await checkXdp(birch);
  await birch.edit(formatSettings('birch'));
  await birch.runInstaller('--hand-over');
  await stack.prepare(site.key);
  await stack.baton('custodian', `fence-test ${validator}`);
  await waitForSync(birch);
  await measure('hand-over', amber, async () => {
    await amber.edit(site.edits);
    await amber.runInstaller('--hand-over');
    await stack.enrol();
  });
};

export const runScriptedMoves = async ({ amber, birch, measure }: AgaveRig): Promise<void> => {
  for (const to of [birch, amber, birch, amber]) {
    await measure('script', to, () => moveByScript(to === amber ? birch : amber, to));
  }
};
