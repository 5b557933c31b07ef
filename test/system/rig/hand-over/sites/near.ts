import { FakeNear } from '../../../chains/fakes/near/server.ts';
import { getHead } from '../clients/timeline.ts';
import {
  formatUnit,
  listLoggedDuties,
  paths,
  startTimeline,
  unitFile,
  writeTimeline,
  type Site,
  type SiteOptions,
} from '../site.ts';

/** A fake neard in its default home. */

const program = '/usr/local/bin/neard';
const home = '/home/near/.near';
const configFile = `${home}/config.json`;
const keyFile = `${home}/validator_key.json`;

const formatConfig = (file: string): string =>
  JSON.stringify({ validator_key_file: file, expected_shutdown: null }, null, 2);

export const createNearSite = async ({ fakeClient }: SiteOptions): Promise<Site> => {
  const timeline = startTimeline();
  const { key } = new FakeNear();
  return {
    programs: [[fakeClient, program]],
    settings: {
      [unitFile]: formatUnit('User=near', `ExecStart=${program} run`),
      [configFile]: formatConfig('validator_key.json'),
    },
    edits: { [configFile]: formatConfig(`${paths.keyDir}/validator_key.json`) },
    wrongEdits: [{}],
    keyFiles: [keyFile],
    key: JSON.stringify(key),
    setUp: async (node) => {
      writeTimeline(node, timeline);
      if (node.name === 'amber') node.write(keyFile, JSON.stringify(key), 0o640);
      await node.must('useradd near && chown -R near: /home/near');
    },
    getGuardChain: () => ({
      kind: 'near',
      accountId: key.account_id,
      publicKey: key.public_key,
      home,
      rpc: 'http://127.0.0.1:3030',
    }),
    readHead: async () => getHead(timeline),
    listDuties: listLoggedDuties,
  };
};
