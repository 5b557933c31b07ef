import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { randomPair } from '../../../chains/fakes/solana/pair.ts';
import { readLastVote } from '../../../chains/fakes/solana/saved.ts';
import { stakedPair } from '../clients/agave.ts';
import { getHead } from '../clients/timeline.ts';
import {
  formatUnit,
  listLoggedDuties,
  startTimeline,
  unitFile,
  writeTimeline,
  type Site,
  type SiteOptions,
} from '../site.ts';

/** A fake agave, set up as in Anza's guides: a start script, and a link to the current identity. */

const program = '/usr/local/bin/agave-validator';
const script = '/home/sol/bin/validator.sh';
const staked = '/home/sol/staked-identity.json';
const spare = '/home/sol/spare-identity.json';
const link = '/home/sol/identity.json';
const ledger = '/mnt/ledger';

const formatScript = (keyFlags: string): string => `#!/bin/bash
LEDGER=${ledger}
exec agave-validator \\
    ${keyFlags} \\
    --vote-account /home/sol/vote-account.json \\
    --ledger "$LEDGER" \\
    --rpc-port 8899 --private-rpc --full-rpc-api --no-xdp
`;

export const createSolanaSite = async ({ fakeClient }: SiteOptions): Promise<Site> => {
  const timeline = startTimeline();
  const spares = { amber: randomPair(), birch: randomPair() };
  const voteAccount = randomPair();
  return {
    programs: [[fakeClient, program]],
    settings: {
      [unitFile]: formatUnit(
        'User=sol',
        'Environment="PATH=/bin:/usr/bin:/usr/local/bin"',
        `ExecStart=${script}`,
      ),
      [script]: formatScript(`--identity ${link} --authorized-voter ${staked}`),
    },
    edits: { [script]: formatScript(`--identity ${spare}`) },
    wrongEdits: [
      {},
      { [script]: formatScript(`--identity ${spare} --authorized-voter ${staked}`) },
    ],
    keyFiles: [staked],
    key: stakedPair.text,
    signState: /\/tower-/,
    scratch: /admin\.rpc$|\.bin\.new$/,
    setUp: async (node) => {
      writeTimeline(node, timeline);
      node.write(spare, spares[node.name].text, 0o600);
      node.write('/home/sol/vote-account.json', voteAccount.text, 0o600);
      if (node.name === 'amber') {
        node.write(staked, stakedPair.text, 0o400);
        await node.must(`ln -s ${staked} ${link}`);
      }
      await node.must(`set -e; useradd sol; mkdir ${ledger}
        chmod 750 ${script}; chown -Rh sol: /home/sol ${ledger}`);
    },
    getGuardChain: (name) => ({
      kind: 'solana',
      client: 'agave',
      command: [program],
      ledger,
      identity: stakedPair.address,
      spareIdentity: spares[name].address,
      spareKeypair: spare,
      rpc: 'http://127.0.0.1:8899',
    }),
    readHead: async () => getHead(timeline),
    listDuties: listLoggedDuties,
    readSignState: (node) =>
      readLastVote(readFileSync(join(node.root, ledger, `tower-1_9-${stakedPair.address}.bin`))),
  };
};
