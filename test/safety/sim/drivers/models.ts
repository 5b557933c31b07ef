import { cometbft, cometbftMembers } from './clients/cometbft.ts';
import { daemon } from './clients/daemon.ts';
import { ethereum, ethereumMembers } from './clients/ethereum.ts';
import { lightning } from './clients/lightning.ts';
import { near } from './clients/near.ts';
import { polkadot } from './clients/polkadot.ts';
import { solana } from './clients/solana.ts';
import type { DriverModel } from './network.ts';

/** Every driver and mode. */
export const models = {
  cometbft,
  solana: solana('tower'),
  'solana-alpenglow': solana('alpenglow'),
  'polkadot-insert-key': polkadot('insert-key'),
  'polkadot-distinct-keys': polkadot('distinct-keys'),
  near: near('producer'),
  'near-endorser': near('endorser'),
  'ethereum-keymanager': ethereum('keymanager'),
  'ethereum-signer': ethereum('signer'),
  systemd: daemon,
  lightning,
};

/** Every member driver. */
export const memberModels = {
  'cometbft-active-active': cometbftMembers,
  'ethereum-active-active': ethereumMembers,
};

export type DriverName = keyof typeof models;
export const driverNames = Object.keys(models) as DriverName[];

/** @param text `all`, or names separated by commas. */
export const selectModels = <Name extends string>(
  text: string,
  known: Readonly<Record<Name, DriverModel>>,
): Name[] => {
  const names = Object.keys(known) as Name[];
  if (text === 'all') return names;
  return text.split(',').map((name) => {
    if (Object.hasOwn(known, name)) return name as Name;
    throw new RangeError(`--driver ${name}: expected all, or ${names.join(', ')}.`);
  });
};

export const selectDrivers = (text: string): DriverName[] => selectModels(text, models);
