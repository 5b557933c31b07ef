import assert from 'node:assert/strict';
import { parse } from 'yaml';
import {
  changedId,
  readChange,
  readWayOut,
  type ChecklistItem,
} from '../../../support/life-cycle/checklists.ts';
import type { Deployment } from './deployment.ts';
import { machineIds } from './machine.ts';
import type { Operator } from './operator.ts';

/** Follows the checklists of docs/advanced.md, as they are written. */

interface Entry {
  readonly nodes: readonly { readonly name: string }[];
}

const listLeaves = (fields: object, prefix = ''): [field: string, value: unknown][] =>
  Object.entries(fields).flatMap(([name, value]: [string, unknown]) =>
    typeof value === 'object' && value !== null
      ? listLeaves(value, `${prefix}${name}.`)
      : [[`${prefix}${name}`, value]],
  );

/** A node keeps the fields that the checklist does not show. */
const editValidator = (operator: Operator, fields: string): void => {
  const [{ nodes, ...others }] = parse(fields) as [Entry];
  const [before] = (parse(operator.read('validators.yaml')) as { validators: [Entry] }).validators;
  for (const [field, value] of listLeaves(others)) operator.edit(field, value);
  const findNode = (name: string): object | undefined =>
    before.nodes.find((node) => node.name === name);
  operator.edit(
    'nodes',
    nodes.map((node) => ({ ...findNode(node.name), ...node })),
  );
};

const waitsForOperator = /^Waiting for the (SSM agent|lease) of /m;

/** Types the further commands in a second terminal, once the first command waits for them. */
const typeInTwoTerminals = async (
  operator: Operator,
  first: string,
  further: readonly string[],
): Promise<void> => {
  const asked = Promise.withResolvers<void>();
  const waiting = operator.type(first, {
    onOutput: (text) => waitsForOperator.test(text) && asked.resolve(),
  });
  assert.equal(await Promise.race([waiting, asked.promise]), undefined, `${first} has not waited`);
  const typeFurther = async (): Promise<void> => {
    for (const command of further) await operator.type(command);
  };
  await Promise.all([waiting, typeFurther()]);
};

const follow = async (deployment: Deployment, items: readonly ChecklistItem[]): Promise<void> => {
  const { station, operator, machines } = deployment;
  for (const { name } of machines) await station.reconnectSsh(name);
  for (const item of items) {
    if ('fields' in item) editValidator(operator, item.fields);
    else if (item.meanwhile) await typeInTwoTerminals(operator, item.command, item.meanwhile);
    else await operator.type(item.command);
  }
};

/** @returns the deployment as the change will leave it. */
export const planChange = (deployment: Deployment): Deployment => ({
  ...deployment,
  arrangement: 'active-active',
  setUp: { ...deployment.setUp, validator: changedId },
  machines: [...deployment.machines, ...deployment.spares],
});

export const changeToActiveActive = (deployment: Deployment): Promise<void> =>
  follow(deployment, readChange(machineIds));

export const leaveActiveActive = (deployment: Deployment): Promise<void> =>
  follow(deployment, readWayOut(deployment.setUp.validator));
