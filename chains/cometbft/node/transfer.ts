import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  ownership,
  readOwned,
  writeOwned,
  writePrivate,
} from '../../../adapters/os/owned-files.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import {
  covers,
  formatDuty,
  maxWatermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { refuse, type StateTransfer, type TransferContext } from '../../interface/node/transfer.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { hasKeyFile, requireHome } from './layout.ts';
import { OwnVote } from './own-vote.ts';
import { fromSignState, signStateFormats } from '../keys/sign-state.ts';

/** Carries a CometBFT node's last vote, which the chain may never show, to its guard and back. */

const getKeptState = ({ keptFolder }: TransferContext): string =>
  join(keptFolder, 'priv_validator_state.json');

const readSignState = (file: string): Watermark => fromSignState(decodeText(readFileSync(file)));

const readGivenState = ({ stateFile }: TransferContext): Watermark | null =>
  stateFile === undefined ? null : readSignState(stateFile);

const requireReadable = (file: string | undefined, fix: string): void => {
  if (file === undefined) return;
  try {
    readSignState(file);
  } catch (cause) {
    throw refuse(`the sign state ${file} cannot be read (${(cause as Error).message})`, fix);
  }
};

export const transfer: StateTransfer = {
  plan: async (context) => {
    const home = requireHome(context);
    requireReadable(context.stateFile, 'Correct --state.');
    if (hasKeyFile(context, home) && home.signerAddress === '') {
      requireReadable(home.stateFile, 'Check priv_validator_state_file in config.toml.');
    }
    if (!existsSync(home.stateFile)) return undefined;
    const { uid, gid, mode } = readOwned(home.stateFile);
    return { uid, gid, mode };
  },

  carry: async (context) => {
    const home = requireHome(context);
    let last = readGivenState(context);
    // A node that finds no key resets its state file.
    if (hasKeyFile(context, home) && existsSync(home.stateFile)) {
      const { bytes } = readOwned(home.stateFile);
      last = maxWatermark(last, fromSignState(decodeText(bytes)));
      writePrivate(getKeptState(context), bytes);
    }
    if (last === null) return;
    const { stateDir } = context.config.paths;
    const state = new StateFile(join(stateDir, 'watermark.json'));
    const stored = state.loadPossiblyStale()?.watermark;
    if (!stored || !covers(stored, last)) new OwnVote({ stateDir, state }).adopt(last);
    context.print(`The guard signs nothing at or below its last vote: ${formatDuty(last)}.`);
  },

  checkWayBack: async ({ stateFile }, { wasEnrolled }) => {
    const fix =
      'Write it with baton export-state VALIDATOR --format cometbft, and copy it to this machine.';
    if (stateFile === undefined && wasEnrolled) throw refuse('--state is missing', fix);
    requireReadable(stateFile, fix);
  },

  restore: async (context, { signed, planned }) => {
    const { stateFile } = requireHome(context);
    const current = existsSync(stateFile) ? readSignState(stateFile) : null;
    const keptFile = getKeptState(context);
    const kept = existsSync(keptFile) ? readSignState(keptFile) : null;
    const last = [kept, signed, readGivenState(context)].reduce(maxWatermark, current);
    if (last === null) return null;
    if (!current || !covers(current, last)) {
      // The file from before the hand-over lets the node repeat its last vote.
      const content =
        kept && covers(kept, last)
          ? readFileSync(keptFile)
          : `${JSON.stringify(signStateFormats['cometbft']?.(last), null, 2)}\n`;
      const { uid, gid } = statSync(dirname(stateFile));
      writeOwned(
        stateFile,
        content,
        ownership.safeParse(planned).data ?? { uid, gid, mode: 0o600 },
      );
    }
    context.print(`The node's sign state is at ${formatDuty(last)}.`);
    return null;
  },
};
