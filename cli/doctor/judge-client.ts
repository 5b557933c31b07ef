import { testedClients } from '../../chains/tested-clients.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  noProofPrefix,
  testedAs,
  type ClientSeen,
  type TestedClient,
} from '../../core/guard/client.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import {
  fail,
  not,
  ok,
  seenAs,
  valueOf,
  type Diagnosis,
  type Finding,
  type Observed,
} from './finding.ts';

/** Judges the client on each node: its release, the setting that stops a standby, and its stop proof. */

const nameOf = ({ name, version }: TestedClient): string => `${name} ${version}`;

const tellRelease = (
  seen: ClientSeen | undefined,
  tested: readonly TestedClient[],
  validator: string,
): Diagnosis => {
  if (!seen)
    return not('unchecked', 'Its guard does not report a client.', `baton upgrade ${validator}`);
  if (!seen.release) {
    return not('unchecked', 'Its client does not report a version.', `baton status ${validator}`);
  }
  const runs = `It runs ${nameOf(seen.release)}.`;
  const same = testedAs(tested, seen.release);
  if (same) {
    return ok(
      `${runs} Baton was tested with ${same.standIn ? 'a stand-in for ' : ''}${nameOf(same)}.`,
    );
  }
  return not(
    'warn',
    `${runs} Baton was tested only with ${tested.map(nameOf).join(', ')}.`,
    `Try a move on a test network first: baton switchover ${validator} --reason drill`,
  );
};

const tellSetting = ({ state, sentence, fix }: NonNullable<ClientSeen['setting']>): Diagnosis => {
  if (state === 'off') return ok(sentence);
  return state === 'on' ? fail(sentence, fix) : not('unchecked', sentence, fix);
};

export const judgeClients = (
  config: ValidatorConfig,
  clients: Readonly<Record<NodeId, Observed<ClientSeen | undefined>>>,
): Finding[] => {
  const tested = testedClients[config.chain.kind];
  return config.nodes.flatMap(({ id, name }) => {
    const seen = clients[id] ?? { value: undefined };
    const of = { validator: config.id, node: name };
    const release =
      tested &&
      seenAs(seen, `baton status ${config.id}`, (found) => tellRelease(found, tested, config.id));
    const setting = valueOf(seen)?.setting;
    const check = setting?.sentence.startsWith(noProofPrefix) ? 'stop-proof' : 'client-settings';
    return [
      ...(release ? [{ check: 'client', ...of, ...release }] : []),
      ...(setting ? [{ check, ...of, ...tellSetting(setting) }] : []),
    ];
  });
};
