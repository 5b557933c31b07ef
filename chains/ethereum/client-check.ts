import * as z from 'zod';
import { findFlag, findConfigValue, type ClientCheck, type Launch } from '../client-check.ts';
import { getJson } from '../http.ts';
import { nodeOf } from './config.ts';

const nodeVersion = z.object({ data: z.object({ version: z.string() }) });

/** Each client's name for doppelganger detection, as a flag and as a key of its file. */
const options = {
  Lighthouse: 'enable-doppelganger-protection',
  Lodestar: 'doppelgangerProtection',
  Nimbus: 'doppelganger-detection',
  Prysm: 'enable-doppelganger',
  Teku: 'doppelganger-detection-enabled',
} as const;
const fileFlags = ['--config-file', '--rcConfig'];
const isOff = (value: string): boolean => /^(false|off|no|0)$/i.test(value);
const why = 'the client finds the votes of the last holder, and stops';

/** Teku and Nimbus also read `CLIENT_OPTION` from the environment. */
const variableOf = ({ environment }: Launch, option: string): string | undefined => {
  const ending = `_${option.toUpperCase().replaceAll('-', '_')}`;
  return Object.entries(environment).find(([name]) => name.endsWith(ending))?.[1];
};

export const clientCheck: ClientCheck = {
  // No API names the version of a validator client, so the beacon node stands for both.
  release: async (node, signal) => {
    const reply = await getJson(nodeOf(node).beacon, '/eth/v1/node/version', signal);
    const [name = '', version = ''] = nodeVersion.parse(reply).data.version.split(/[/ ]/);
    return { name, version };
  },
  setting: (launch) => {
    const fix = 'Turn doppelganger detection off, then restart the client.';
    const file = fileFlags.map((flag) => findFlag(launch, flag)).find((one) => one !== undefined);
    const text = file === undefined ? '' : launch.read(file);
    const valueOf = (option: string): string | undefined =>
      findFlag(launch, `--${option}`) ??
      variableOf(launch, option) ??
      findConfigValue(text ?? '', option);
    const on = Object.values(options).find((option) => !isOff(valueOf(option) ?? 'off'));
    if (on !== undefined) return { state: 'on', sentence: `${on} is on: ${why}.`, fix };
    if (text === null) {
      return { state: 'unknown', sentence: `The guard cannot read ${file ?? ''}.`, fix };
    }
    const isNimbus = launch.args.some((word) =>
      /(nimbus_validator_client|nimbus_beacon_node)$/.test(word),
    );
    if (isNimbus && valueOf(options.Nimbus) === undefined) {
      return {
        state: 'on',
        sentence: `Nimbus has doppelganger detection on by default: ${why}.`,
        fix: `Add --${options.Nimbus}=off, then restart the client.`,
      };
    }
    // A client needs options to reach the guard. Without any, the unit starts it in a hidden way.
    if (!launch.args.some((word) => word.startsWith('--'))) {
      return { state: 'unknown', sentence: "The unit does not show the client's options.", fix };
    }
    return { state: 'off', sentence: 'No option turns doppelganger detection on.', fix };
  },
};
