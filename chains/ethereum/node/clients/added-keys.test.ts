import { expect, test } from 'vitest';
import { createClientNode, ethereumClient } from '../../../../test/support/guard/client-homes.ts';
import { inspectLayout } from '../layout.ts';

const flag = '--init-slashing-protection';

test.each([
  ['signer', 'unbound', [flag]],
  ['signer', 'bound', []],
  ['signer', 'protected', []],
  ['keymanager', 'unbound', []],
] as const)(
  'Lighthouse without its flag, in mode %s and %s, must add %j',
  async (mode, stage, added) => {
    const { config, machine, command, setCommand } = await createClientNode(
      ethereumClient('Lighthouse', mode),
      'nobody',
    );
    setCommand(command.replace(flag, ''));
    const { signal } = new AbortController();
    const { obstacles } = await inspectLayout({
      config,
      launch: await machine.launch(),
      home: undefined,
      stage,
      signal,
    });
    expect(obstacles.map(({ fix }) => /--[\w-]+/.exec(fix)?.[0])).toEqual(added);
  },
);
