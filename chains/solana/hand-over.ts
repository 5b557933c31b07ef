import { findConfiguredFlag, listFlagPaths, type HandOverRules } from '../hand-over.ts';
import { callRpc } from '../rpc.ts';
import { parseNode } from './config.ts';
import { parseKeys } from './keys.ts';
import { fetchSlot, requireHealthy } from './node-rpc.ts';

const readIdentity = (text: string): string | null => {
  try {
    const keys = parseKeys(Buffer.from(text));
    keys.drop();
    return keys.identity;
  } catch {
    // Most files are not keypairs.
    return null;
  }
};

export const solanaHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { rpc } = parseNode(chain);
    const height = await fetchSlot(callRpc, rpc, signal);
    const synced = await requireHealthy(callRpc, rpc, signal).then(
      () => true,
      () => false,
    );
    return { synced, height };
  },
  listKeyPlaces: ({ chain }, launch) => {
    const { configFile } = parseNode(chain);
    const settings = configFile === undefined ? null : launch.read(configFile);
    const identityPath = /^\s*identity_path\s*=\s*"(\/[^"]+)"/m.exec(settings ?? '')?.[1];
    const flags = ['--identity', '-i', '--authorized-voter'];
    return [...listFlagPaths(launch, flags), ...(identityPath === undefined ? [] : [identityPath])];
  },
  recognize: ({ chain }, { text }) =>
    readIdentity(text) === parseNode(chain).identity ? 'key' : 'other',
  listMissingSteps: ({ chain }, launch) => {
    const { spareKeypair, spareIdentity, configFile, client } = parseNode(chain);
    const steps: string[] = [];
    if (readIdentity(launch.read(spareKeypair) ?? '') !== spareIdentity) {
      steps.push(`Put the keypair of the spare identity ${spareIdentity} at ${spareKeypair}.`);
    }
    if (client === 'firedancer') {
      if (launch.read(configFile ?? '')?.includes(spareKeypair) !== true) {
        steps.push(`Set identity_path = "${spareKeypair}" in ${configFile ?? 'its file'}.`);
      }
      return steps;
    }
    const script = launch.read(launch.configuredArgs[0] ?? '') ?? '';
    const identity = findConfiguredFlag(launch, '--identity') ?? findConfiguredFlag(launch, '-i');
    if (identity !== spareKeypair && !script.includes(spareKeypair)) {
      steps.push(
        `Start the validator with --identity ${spareKeypair}, and without --authorized-voter.`,
      );
    }
    return steps;
  },
};
