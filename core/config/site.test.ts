import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { findNodeSite, formatSiteHint, isSameSite, resolveSite, siteName } from './site.ts';

const home = { account: '111111111111', region: 'us-east-1' };
const account = '222222222222';
const region = 'eu-central-1';

test.each([
  [undefined, '111111111111/us-east-1', true, ''],
  [{ account }, '222222222222/us-east-1', false, wording('222222222222')],
  [{ region }, '111111111111/eu-central-1', false, ' --region eu-central-1'],
])("the site %j takes what it lacks from the stack's: %s", (named, name, isHome, hint) => {
  const site = resolveSite(home, named);
  expect(siteName(site)).toBe(name);
  expect(isSameSite(site, home)).toBe(isHome);
  expect(formatSiteHint(named)).toEqual(hint);
});

test('a node has a site only if it names an account or a Region', () => {
  const nodes = [{ id: 'a' }, { id: 'b', account }, { id: 'c', region }];
  expect(['a', 'b', 'c', 'other'].map((id) => findNodeSite({ nodes }, id))).toEqual([
    undefined,
    { account },
    { region },
    undefined,
  ]);
});
