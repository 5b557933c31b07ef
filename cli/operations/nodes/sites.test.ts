import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate } from './ejected.ts';
import { root } from '../../../adapters/os/installation.ts';
import type { Admin, AdminSite } from './admin.ts';
import { deploySite, maxHomeStackName, describeSite } from './sites.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';

const home = { account: '123456789012', region: 'eu-central-1' };
const away = { account: '444455556666', region: 'ap-southeast-1' };

const setUp = (stack: string, place: typeof home) => {
  const deployed: string[] = [];
  const admin = {
    home: { ...home, stack, externalId: 'id' },
    stack: { outputs: {}, parameters: {} },
    ejected: { folder: join(root, 'infra') },
    output: { progress: () => undefined },
  } as unknown as Admin;
  const site = {
    ...place,
    stacks: { read: async () => undefined, deploy: async (name: string) => deployed.push(name) },
  } as unknown as AdminSite;
  return { admin, site, deployed };
};

test.each([
  [33, home],
  [33, away],
  [47, away],
])(
  'a stack name of %i characters is refused in the plan, and deploys nothing',
  async (n, place) => {
    const { admin, site, deployed } = setUp('b'.repeat(n), place);
    await expectFailure(() => describeSite(admin, site), 'InputInvalid');
    await expect(deploySite(admin, site)).rejects.toMatchObject({ code: 'InputInvalid' });
    expect(deployed).toEqual([]);
  },
);

test('the longest name that the templates accept is deployed', async () => {
  const stack = 'b'.repeat(maxHomeStackName);
  const { admin, site, deployed } = setUp(stack, away);
  await deploySite(admin, site);
  expect(deployed).toEqual([`${stack}-reach`, `${stack}-documents`, `${stack}-machines`]);
  for (const name of ['reach', 'machines'] as const) {
    const [, pattern = ''] =
      /HomeStack:[^]*?AllowedPattern: ['"]?([^'"\n]+)/.exec(
        loadTemplate(join(root, 'infra'), name),
      ) ?? [];
    expect([stack, `${stack}b`].map((item) => new RegExp(pattern).test(item))).toEqual([
      true,
      false,
    ]);
  }
});
