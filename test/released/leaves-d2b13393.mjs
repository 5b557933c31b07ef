import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { sampleHandOvers } from './hand-overs.mjs';
import { load } from './load.mjs';

/** The part of leaves.mjs for what d2b13393 began to store. */

const { apply } = await load('cli/commands/apply.ts');
const { drain } = await load('cli/commands/drain.ts');
const { retire } = await load('cli/commands/retire.ts');
const { seal } = await load('cli/commands/seal.ts');
const { hubKey } = await load('test/support/core.ts');

/** An export now needs an ended lease. The validator has no guard, so a second custodian attests. */
export const endLease = ({ custodian }, validator) =>
  retire(
    { ...custodian, whoAmI: async () => 'arn:aws:iam::123456789012:user/second-custodian' },
    validator,
    {
      yes: true,
      stop: true,
      attest: 'Its disk was taken out and destroyed; chain not seen.',
    },
  );

/**
 * A validator without nodes, a prepared one whose holder has handed over, and a drain.
 * @returns the sealed keys, for keys.json.
 */
export const storeItems = async ({ world, custodian, out, file, nodes, vantages }) => {
  const handOvers = await sampleHandOvers();
  writeFileSync(join(out, 'hand-overs.json'), JSON.stringify(handOvers));
  const chain = (chainId) => ({ kind: 'cometbft', chainId, publicKey: hubKey.publicKey });
  const policy = { approvers: ['role/baton-approver'], haltAfterMs: 10_000 };
  const validators = [
    { id: 'monitored', chain: chain('monitored'), vantages },
    { id: 'prepared', chain: chain('hub'), holder: 'amber', nodes, vantages, policy },
  ];
  const config = file('prepared.yaml', stringify({ version: 1, validators }));
  await apply(custodian, config, { yes: true, prepare: true });
  await seal(custodian, 'prepared', file('prepared-key', hubKey.file), { file: config });
  await custodian.records.writeKeyFiles(
    { validator: 'prepared', node: world.amber.id },
    handOvers['cometbft finished'].report,
  );
  await drain(world.getContext('requester'), ['amber'], { reason: 'New disks.', yes: true });
  return { prepared: hubKey.seed };
};
