import { testedClients } from '../../../chains/registries/tested-clients.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { FactsByNode } from '../../../core/guard/facts.ts';
import {
  findTestedRelease,
  type ClientInfo,
  type TestedClient,
} from '../../../core/guard/client.ts';
import { isStopObstacle, toStopSetting } from '../../../core/compat/legacy-text.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { fail, diagnose, ok, checkObserved, type Diagnosis, type Finding } from './finding.ts';
import { observedValue, type Observed } from '../../../core/observed.ts';

/**
 * Checks the chain client on each node: its release, the setting that stops a standby, and its stop
 * proof.
 */

const formatClient = ({ name, version }: TestedClient): string => `${name} ${version}`;

const checkRelease = (
  client: ClientInfo | undefined,
  tested: readonly TestedClient[],
  { id: validator, custody }: ValidatorConfig,
): Diagnosis => {
  if (!client)
    return diagnose(
      'unchecked',
      'Its guard does not report a client.',
      `baton upgrade ${validator}`,
    );
  if (!client.release) {
    return diagnose(
      'unchecked',
      'Its client does not report a version.',
      `baton status ${validator}`,
    );
  }
  const runs = `It runs ${formatClient(client.release)}.`;
  const same = findTestedRelease(tested, client.release);
  if (same) {
    return ok(
      `${runs} Baton was tested with ${same.standIn ? 'a fake of ' : ''}${formatClient(same)}.`,
    );
  }
  return diagnose(
    'warn',
    `${runs} Baton was tested only with ${tested.map(formatClient).join(', ')}.`,
    custody === 'gate'
      ? 'Try this version on a test network first.'
      : `Try a move on a test network first: baton switchover ${validator} --reason drill`,
  );
};

const checkSetting = ({ state, sentence, fix }: NonNullable<ClientInfo['setting']>): Diagnosis => {
  if (state === 'off') return ok(sentence);
  return state === 'on' ? fail(sentence, fix) : diagnose('unchecked', sentence, fix);
};

export const checkClients = (
  config: ValidatorConfig,
  clients: Readonly<Record<NodeId, Observed<ClientInfo | undefined>>>,
): Finding[] => {
  const tested = testedClients[config.chain.kind];
  return config.nodes.flatMap(({ id, name }) => {
    const observed = clients[id] ?? { value: undefined };
    const subject = { validator: config.id, node: name };
    const release =
      tested &&
      checkObserved(observed, `baton status ${config.id}`, (client) =>
        checkRelease(client, tested, config),
      );
    const setting = observedValue(observed)?.setting;
    const check = isStopObstacle(setting) ? 'stop-proof' : 'client-settings';
    return [
      ...(release ? [{ check: 'client', ...subject, ...release }] : []),
      ...(setting ? [{ check, ...subject, ...checkSetting(setting) }] : []),
    ];
  });
};

interface StopFacts {
  readonly config: ValidatorConfig;
  readonly clients: Readonly<Record<NodeId, Observed<ClientInfo | undefined>>>;
  readonly guardFacts: FactsByNode;
}

/** A client's item has room for one setting, so another one may have displaced this obstacle there. */
export const checkStopFacts = ({ config, clients, guardFacts }: StopFacts): Finding[] =>
  config.nodes.flatMap(({ id, name }) => {
    const setting = observedValue(clients[id] ?? { value: undefined })?.setting;
    const obstacle = guardFacts[id]?.stopObstacle;
    if (!obstacle || setting?.state !== 'on' || isStopObstacle(setting)) return [];
    const diagnosis = checkSetting(toStopSetting(obstacle));
    return { check: 'stop-proof', validator: config.id, node: name, ...diagnosis };
  });
