import type { ClientSetting } from '../../../interface/node/client-check.ts';
import type { LayoutContext } from '../../../interface/node/layout.ts';
import { isScript } from '../../../shared/node/client-search.ts';
import type { Client } from './client.ts';
import { findDoppelgangerVariable } from './eth-docker.ts';
import { allRules, findHiddenOption, isSigningClient, listClients } from './find-client.ts';

/** Whether the client has doppelganger detection on, with which a standby could not take over. */

const consequence = "the client will find the previous holder's votes and refuse to sign";
const fix = 'Turn doppelganger detection off, then restart the client.';

const toUnknown = (cause: string): ClientSetting => ({
  state: 'unknown',
  sentence: `The guard cannot tell whether doppelganger detection is on: ${cause}.`,
  fix: "Check in the client's settings that doppelganger detection is off.",
});

/** Beside a validator client, a beacon node has no keys, so its setting has no effect. */
const pickSigners = (clients: readonly Client[]): Client[] =>
  clients.some(({ isBeaconNode }) => !isBeaconNode)
    ? clients.filter(({ isBeaconNode }) => !isBeaconNode)
    : clients.filter(
        ({ invocation, settings }) =>
          isSigningClient(invocation) || settings.isOn('validators-external-signer-url'),
      );

const findDoubt = (client: Client): string | null => {
  const { name, invocation, rules } = client;
  const [program = '', ...args] = invocation.args;
  // A client needs options to reach the guard, so a program without any only starts the client.
  const hasOptions =
    args.some((arg) => arg.startsWith('-')) ||
    Object.keys(invocation.environment).some((variable) => rules.variablePrefix?.test(variable));
  if (!hasOptions || (isScript(program) && findDoppelgangerVariable(invocation) === undefined)) {
    return `${program} may add options, which Baton cannot read`;
  }
  if (invocation.hasHiddenVariables && rules.variablePrefix) {
    return `${name} may get variables that Baton cannot read`;
  }
  return findHiddenOption(client);
};

/** @returns null if it is known to be off. */
const checkClient = (client: Client): ClientSetting | null => {
  const { name, settings, rules, invocation } = client;
  // A renamed program may be taken for another client.
  const enabled = allRules
    .map(({ doppelgangerOptions }) => doppelgangerOptions)
    .find((options) => settings.isOn(...options));
  if (enabled) {
    const [option] = enabled;
    if (settings.get(...enabled)?.includes('$')) return toUnknown(`${option} has an unknown value`);
    const isEthDocker = findDoppelgangerVariable(invocation) === 'true';
    return {
      state: 'on',
      sentence: `${option} is on: ${consequence}.`,
      fix: isEthDocker ? 'Set DOPPELGANGER=false in .env, then restart the client.' : fix,
    };
  }
  const doubt = findDoubt(client);
  if (doubt !== null) return toUnknown(doubt);
  const [option] = rules.doppelgangerOptions;
  if (!rules.detectsDoppelgangersByDefault || settings.get(option) !== undefined) return null;
  return {
    state: 'on',
    sentence: `${name} has doppelganger detection on by default: ${consequence}.`,
    fix: `Add --${option}=off, then restart the client.`,
  };
};

export const checkDoppelganger = (
  context: Pick<LayoutContext, 'launch' | 'home'>,
): ClientSetting => {
  const clients = pickSigners([
    ...listClients(context, 'next'),
    ...listClients(context, 'running'),
  ]);
  const results = clients.flatMap((client) => checkClient(client) ?? []);
  const enabled = results.find(({ state }) => state === 'on');
  if (enabled) return enabled;
  const [gap] = context.launch.gaps;
  if (gap) return { ...toUnknown(gap.cause), fix: gap.fix };
  if (clients.every(({ view }) => view.isRunning)) {
    return toUnknown("the unit's commands show no validator client that Baton knows");
  }
  return (
    results[0] ?? { state: 'off', sentence: 'No option turns doppelganger detection on.', fix }
  );
};
