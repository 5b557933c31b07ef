import { existsSync, statSync } from 'node:fs';
import * as z from 'zod';
import { unlessMissing } from '../../../adapters/os/client-files.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import {
  readOwned,
  removeOwned,
  writeOwned,
  writePrivate,
} from '../../../adapters/os/owned-files.ts';
import { getHeight } from '../../../core/safety/watermark.ts';
import { listFlagValues, type Invocation } from '../../interface/node/launch.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { refuse, type StateTransfer, type TransferContext } from '../../interface/node/transfer.ts';
import { parseNode, type SolanaNode } from '../config.ts';
import { fetchIdentity } from '../protocol/node-rpc.ts';
import { unpackVotes } from './packed-votes.ts';
import { slotsWithoutTower } from '../rules.ts';
import {
  consensusKinds,
  formats,
  getCarriedMarker,
  readLatestVotes,
  readVotes,
  votesFile,
} from './saved-votes.ts';

/**
 * Solana's sign state is the tower, or the vote history. Only the identity can sign one, so Baton
 * copies these files but cannot raise them.
 */

/** `folder` has the validator's votes. It is null on a node that runs under another identity. */
const planSchema = z.object({ folder: z.string().nullable() });

/** Null if `--tower` names a folder that cannot be found on this machine. */
const findVotesFolder = (invocations: readonly Invocation[], ledger: string): string | null => {
  const [folder = ledger] = invocations.flatMap((invocation) =>
    listFlagValues(invocation, ['--tower']).map(invocation.locate),
  );
  return folder;
};

/** Replaces only an older file, and keeps that beside the new one. */
const copyVotes = (identity: string, from: string, to: string): void => {
  for (const consensus of consensusKinds) {
    const votes = readVotes(from, identity, consensus);
    if (votes === null) continue;
    const source = statSync(votesFile(from, identity, consensus));
    const file = votesFile(to, identity, consensus);
    const present = unlessMissing(() => readOwned(file));
    if (present?.bytes.equals(votes)) continue;
    if (present && statSync(file).mtimeMs > source.mtimeMs) continue;
    if (present) writeOwned(`${file}.old`, present.bytes, present);
    const { uid, gid, mode } = present ?? source;
    writeOwned(file, votes, { uid, gid, mode: mode & 0o777 });
  }
};

/** True if the folder has the votes that the last holder's guard saw end. */
const hasFinalVotes = ({ identity }: SolanaNode, folder: string, handover = ''): boolean => {
  const votes = readLatestVotes(folder, identity);
  const packed = Buffer.from(handover, 'base64');
  return (
    votes !== null &&
    consensusKinds.some((consensus) => unpackVotes(packed, identity, consensus)?.equals(votes))
  );
};

const requireNoStateFile = ({ stateFile }: TransferContext): void => {
  if (stateFile === undefined) return;
  throw refuse('Solana takes no --state, because Baton finds the tower itself', 'Leave it out.');
};

export const transfer: StateTransfer = {
  async plan(context): Promise<z.infer<typeof planSchema>> {
    requireNoStateFile(context);
    const { config, launch, signal } = context;
    const { identity, ledger, rpc } = parseNode(config.chain);
    const runsAs = await fetchIdentity(callRpc, rpc, signal).catch(
      logAndReturn('Reading the identity', identity),
    );
    if (runsAs !== identity) return { folder: null };
    const folder = findVotesFolder([...launch.running, ...launch.next], ledger);
    if (folder === null) {
      throw refuse(
        `the folder that ${config.unit} passes to --tower cannot be found on this machine`,
        `Stop the validator, copy its tower to ${ledger}, and remove --tower.`,
      );
    }
    for (const consensus of consensusKinds) {
      const file = votesFile(folder, identity, consensus);
      if (!existsSync(file) || readVotes(folder, identity, consensus) !== null) continue;
      throw refuse(
        `${file} is not a ${formats[consensus].name} that ${identity} has signed`,
        `Move it aside. The first holder then relies on its wait of ${slotsWithoutTower} slots.`,
      );
    }
    return { folder };
  },

  async carry({ config, print }, planned) {
    const { identity, ledger } = parseNode(config.chain);
    const { folder } = planSchema.parse(planned);
    if (folder !== null) copyVotes(identity, folder, ledger);
    if (folder === null || readLatestVotes(ledger, identity) === null) {
      print(`This node has no current votes of ${identity}, so there is no sign state to carry.`);
      return;
    }
    writePrivate(getCarriedMarker(config.paths.stateDir), Buffer.alloc(0));
    print(`The guard continues from the validator's own votes in ${ledger}.`);
  },

  async checkWayBack(context) {
    requireNoStateFile(context);
  },

  async restore({ config, launch }, { wasEnrolled, signed, handover }) {
    const node = parseNode(config.chain);
    removeOwned(getCarriedMarker(config.paths.stateDir));
    if (!wasEnrolled) return null;
    const folder = findVotesFolder(launch.next, node.ledger);
    if (folder !== null && existsSync(folder)) {
      copyVotes(node.identity, node.ledger, folder);
      if (hasFinalVotes(node, folder, handover)) return null;
    }
    const floor = signed === null ? '' : `, and is above ${getHeight(signed)}`;
    return `The tower or vote history in ${folder ?? 'the folder of --tower'} may lack the last votes of ${node.identity}. Start the validator only when the finalized slot (solana slot --commitment finalized) is ${slotsWithoutTower} above the slot of this moment${floor}. A cluster restart with a hard fork needs no such wait.`;
  },
};
