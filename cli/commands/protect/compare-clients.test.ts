import { expect, test } from 'vitest';
import type { Invocation } from '../../../chains/interface/node/launch.ts';
import { describeFlags } from '../../../guard/discovery/flags.ts';
import { makeConfig } from '../../../test/support/core.ts';
import type { SeenNode } from './check-machines.ts';
import { compareClients } from './compare-clients.ts';

const config = makeConfig();

const compare = (commands: readonly string[], otherKeyFiles?: string[]): string[] => {
  const seen = config.nodes.map((node, index) => {
    const flags = describeFlags({ args: commands[index]?.split(' ') } as unknown as Invocation);
    return { node, unit: 'x', found: { units: [{ unit: 'x', flags, otherKeyFiles }] } };
  });
  return compareClients(config, seen as unknown as SeenNode[])
    .filter(({ state }) => state !== 'ok')
    .flatMap(({ sentence }) => sentence.match(/--[\w.-]*\w|\w+\.json/g) ?? []);
};

test.each([
  ['start --mode validator', 'start --mode=validator', []],
  ['start --home /a --moniker a', 'start --home /b --moniker b', []],
  ['start --mode validator', 'start --mode full', ['--mode']],
  ['start --oracle.enabled', 'start', ['--oracle.enabled']],
  ['start', 'start --non-validating-full-node=true', ['--non-validating-full-node']],
])('between "%s" and "%s", protect names %j', (ofHolder, ofStandby, expected) => {
  expect(compare([ofHolder, ofStandby])).toEqual(expected);
});

test('protect names a second key of the holder', () => {
  expect(compare(['start', 'start'], ['bls_key.json'])).toEqual(['bls_key.json']);
});

test("a flag's value does not leave the machine", () => {
  const flags = describeFlags({ args: ['--password', 'opensesame'] } as unknown as Invocation);
  expect(JSON.stringify(flags)).not.toContain('sesame');
});
