import * as z from 'zod';
import {
  findFlag,
  findConfigValue,
  type ClientCheck,
  type Launch,
} from '../../interface/node/client-check.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { parseNode } from '../config.ts';

const nodeVersion = z.object({ data: z.object({ version: z.string() }) });

/**
 * Each client's name for doppelganger detection, as a flag and as a key in its configuration file.
 */
const options = {
  Lighthouse: 'enable-doppelganger-protection',
  Lodestar: 'doppelgangerProtection',
  Nimbus: 'doppelganger-detection',
  Prysm: 'enable-doppelganger',
  Teku: 'doppelganger-detection-enabled',
} as const;
const isOff = (value: string): boolean => /^(false|off|no|0)$/i.test(value);
const consequence = "the client will find the previous holder's votes and refuse to sign";

/** Teku's `-c` counts only with a YAML file, because a shell has the same flag. */
const findConfigFile = (launch: Launch): string | undefined =>
  findFlag(launch, '--config-file') ??
  findFlag(launch, '--rcConfig') ??
  findFlag(launch, '-c')?.match(/^\S+\.ya?ml$/)?.[0];

/** Teku and Nimbus also read `CLIENT_OPTION` from the environment. */
const findVariable = ({ environment }: Launch, option: string): string | undefined => {
  const suffix = `_${option.toUpperCase().replaceAll('-', '_')}`;
  return Object.entries(environment).find(([name]) => name.endsWith(suffix))?.[1];
};

export const clientCheck: ClientCheck = {
  // No API reports a validator client's version, so the beacon node's is used for both.
  release: async (node, signal) => {
    const reply = await getJson(parseNode(node).beacon, '/eth/v1/node/version', signal);
    const [name = '', version = ''] = nodeVersion.parse(reply).data.version.split(/[/ ]/);
    return { name, version };
  },
  setting: (launch) => {
    const fix = 'Turn doppelganger detection off, then restart the client.';
    const file = findConfigFile(launch);
    const text = file === undefined ? '' : launch.read(file);
    const findOption = (option: string): string | undefined =>
      findFlag(launch, `--${option}`) ??
      findVariable(launch, option) ??
      findConfigValue(text ?? '', option);
    const enabled = Object.values(options).find((option) => !isOff(findOption(option) ?? 'off'));
    if (enabled !== undefined)
      return { state: 'on', sentence: `${enabled} is on: ${consequence}.`, fix };
    if (text === null) {
      return { state: 'unknown', sentence: `The guard cannot read ${file ?? ''}.`, fix };
    }
    const isNimbus = launch.args.some((arg) =>
      /(nimbus_validator_client|nimbus_beacon_node)$/.test(arg),
    );
    if (isNimbus && findOption(options.Nimbus) === undefined) {
      return {
        state: 'on',
        sentence: `Nimbus has doppelganger detection on by default: ${consequence}.`,
        fix: `Add --${options.Nimbus}=off, then restart the client.`,
      };
    }
    // A client needs options to reach the guard. If none is visible, the unit starts it indirectly.
    if (!launch.args.some((arg) => arg.startsWith('--'))) {
      return { state: 'unknown', sentence: "The unit does not show the client's options.", fix };
    }
    return { state: 'off', sentence: 'No option turns doppelganger detection on.', fix };
  },
};
