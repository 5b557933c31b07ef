import { join } from 'node:path';
import { buildGoPrograms } from '../../../support/chains/go-programs.ts';

const prysm = {
  name: 'prysm',
  module: 'github.com/OffchainLabs/prysm/v7',
  version: 'v7.1.2',
  programs: ['cmd/validator', 'cmd/beacon-chain', 'cmd/prysmctl'],
};
const geth = {
  name: 'geth',
  module: 'github.com/ethereum/go-ethereum',
  version: 'v1.17.11',
  programs: ['cmd/geth'],
};

export const ethereumClients = `Prysm ${prysm.version}, geth ${geth.version}`;

export type EthereumPrograms = Readonly<
  Record<'validator' | 'beacon' | 'prysmctl' | 'geth', string>
>;

export const installEthereum = async (
  progress: (line: string) => void,
): Promise<EthereumPrograms> => {
  const bin = await buildGoPrograms(prysm, progress);
  return {
    validator: join(bin, 'validator'),
    beacon: join(bin, 'beacon-chain'),
    prysmctl: join(bin, 'prysmctl'),
    geth: join(await buildGoPrograms(geth, progress), 'geth'),
  };
};
