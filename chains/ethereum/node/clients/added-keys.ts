import type { Obstacle } from '../../../interface/node/launch.ts';
import type { Client } from './client.ts';
import { findHiddenOption } from './find-client.ts';

/** Mode `signer`: why the client would not start with a key that it has not had before. */
export const findAdditionObstacle = (client: Client): Obstacle | null => {
  const { name, rules, settings } = client;
  const option = rules.registersKeysOption;
  if (option === undefined || settings.isOn(option) || findHiddenOption(client)) return null;
  return {
    cause: `${name} lacks --${option}, without which it does not start with an added key`,
    fix: `Add --${option} to its command, and keep it for as long as the guard signs.`,
  };
};
