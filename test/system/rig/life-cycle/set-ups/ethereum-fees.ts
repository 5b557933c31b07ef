import assert from 'node:assert/strict';
import type { RecordingProxy } from '../../../ethereum/prysm/proxy.ts';
import { derivePublicKeys } from '../../../ethereum/team.ts';
import type { NodeName } from '../../net.ts';
import { eventually } from '../eventually.ts';
import type { Machine } from '../machine.ts';
import { feeRecipients, proposerFile } from './ethereum-changes.ts';

/**
 * One key pays a customer. amber's client has that address only in its database, where the keymanager
 * API has put it, and birch's has it in a file.
 */

export const customer = `0x${'b2'.repeat(20)}`;
const tokenFile = '/var/lib/prysm/api/token';
const [customerKey = '', ownKey = ''] = await derivePublicKeys([0, 1]);

export const addFeeFlags = (unit: string, { name }: Machine): string => {
  const file = name === 'birch' ? ` --proposer-settings-file=${proposerFile}` : '';
  const flags = `--rpc --keymanager-token-file=${tokenFile}${file}`;
  return unit.replace('--enable-builder', `--enable-builder ${flags}`);
};

export const payCustomer = async (machine: Machine): Promise<void> => {
  if (machine.name === 'birch') {
    const settings = {
      proposer_config: { [customerKey]: { fee_recipient: customer } },
      default_config: { fee_recipient: feeRecipients[0] },
    };
    machine.write(proposerFile, JSON.stringify(settings), 0o644);
    return;
  }
  const request = `fetch("http://127.0.0.1:7500/eth/v1/validator/${customerKey}/feerecipient", {
    method: "POST",
    headers: { authorization: "Bearer " + process.argv[1], "content-type": "application/json" },
    body: JSON.stringify({ ethaddress: "${customer}" }),
  }).then(({ ok }) => process.exit(ok ? 0 : 1))`;
  await eventually(() => machine.must(`node -e '${request}' "$(tail -n 1 ${tokenFile})"`));
};

/** The next check then sees only what has been registered since. */
export const forgetRegistrations = (recorders: Record<NodeName, RecordingProxy>): void => {
  for (const { recipients } of Object.values(recorders)) recipients.clear();
};

/** A machine has registered both keys, and each only with its own addresses. */
export const checkRegistrations = ({ recipients }: RecordingProxy): Promise<void> =>
  eventually(() => {
    const list = (key: string): string[] => [...(recipients.get(key) ?? [])];
    assert.deepEqual(list(customerKey), [customer]);
    assert.notDeepEqual(list(ownKey), []);
    assert.deepEqual(
      list(ownKey).filter((address) => !feeRecipients.includes(address)),
      [],
    );
  });
