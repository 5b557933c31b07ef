import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loadTemplate } from '../../../local/template/index.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { parseBudget, bundleFindings, loadFindings, type BuiltFunction } from './bundles.ts';
import {
  checkovFindings,
  parseCheckovReport,
  lintIgnoreFindings,
  type CheckovReport,
} from './checkov.ts';
import { deployments, resolved } from './deployments.ts';
import { listCodes } from './finding.ts';
import { serviceFindings, listAllowedServices } from './services.ts';
import { checkovSkips, lintIgnores, type Skip } from './skips.ts';

/** How the reports of external tools are evaluated. */

const root = join(import.meta.dirname, '..', '..', '..');

describe('checkov', () => {
  const skips: Skip[] = [
    {
      check: 'CKV_AWS_115',
      resources: ['*Function'],
      reason: 'Reserved concurrency is taken from the whole account.',
    },
    {
      check: 'CKV_AWS_33',
      resources: ['TableKey'],
      reason: 'Any principal of this account, only through three services.',
    },
  ];
  const failed = [
    {
      check_id: 'CKV_AWS_115',
      check_name: 'concurrency',
      resource: 'AWS::Serverless::Function.WatchFunction',
    },
    { check_id: 'CKV_AWS_33', check_name: 'principal', resource: 'AWS::KMS::Key.TableKey' },
  ];
  const report = (change: Partial<CheckovReport['summary']>, checks = failed): CheckovReport => ({
    results: { failed_checks: checks },
    summary: {
      passed: 10,
      failed: checks.length,
      skipped: 0,
      parsing_errors: 0,
      resource_count: 2,
      ...change,
    },
  });
  test('a finding with a skip is accepted', () => {
    expect(checkovFindings(report({}), skips)).toEqual([]);
  });
  test.each<[string, CheckovReport, Skip[], string[]]>([
    [
      'a finding without a skip',
      report({}),
      skips.slice(0, 1),
      ['CheckovFailed CKV_AWS_33 TableKey'],
    ],
    [
      'the same of another resource',
      report({}, [
        ...failed,
        { check_id: 'CKV_AWS_33', check_name: 'principal', resource: 'AWS::KMS::Key.CustodyKey' },
      ]),
      skips,
      ['CheckovFailed CKV_AWS_33 CustodyKey'],
    ],
    [
      'a skip in vain',
      report({}, failed.slice(0, 1)),
      skips,
      ['SkipNotNeeded CKV_AWS_33 TableKey'],
    ],
    ['a skip in the template', report({ skipped: 1 }), skips, ['SkipElsewhere template']],
    [
      'a template that was not read',
      report({ parsing_errors: 1 }),
      skips,
      ['CheckovUnread template'],
    ],
    [
      'a template in which nothing was checked',
      report({ passed: 0 }),
      skips,
      ['CheckovUnread template'],
    ],
    [
      'a skip without a reason',
      report({}),
      skips.map((skip) => ({ ...skip, reason: 'Later.' })),
      ['SkipWithoutReason CKV_AWS_115', 'SkipWithoutReason CKV_AWS_33'],
    ],
  ])('%s', (_, found, given, codes) => {
    expect(listCodes(checkovFindings(found, given))).toEqual(codes);
  });
  test('every skip has a reason', () => {
    expect(
      checkovSkips.filter(({ reason }) => reason.length < 60).map(({ check }) => check),
    ).toEqual([]);
  });
  test('a report in another format is rejected', () => {
    expect(() => parseCheckovReport('[]')).toThrow('expected object');
    expect(() => parseCheckovReport('{"results":{}}')).toThrow('failed_checks');
  });
});

describe('cfn-lint rules that the template disables', () => {
  const { tree } = loadTemplate(join(root, 'template.yaml'));
  test('are the explained ones', () => {
    expect(lintIgnoreFindings(tree, lintIgnores)).toEqual([]);
  });
  test('an unexplained rule and a stale explanation are detected', () => {
    expect(
      listCodes(
        lintIgnoreFindings(tree, [{ check: 'W1031', resources: ['FenceRole'], reason: 'x' }]),
      ),
    ).toEqual([
      'IgnoreUnexplained W1031 WatchRole',
      'IgnoreUnexplained W1032 WatchRole',
      'IgnoreGone W1031 FenceRole',
    ]);
  });
});

describe('clients and permissions', () => {
  const services = new Map([
    ['settle', ['dynamodb', 'logs', 'xray']],
    ['watch', ['dynamodb', 'kms', 'logs', 'sns', 'states', 'xray']],
  ]);
  const client = (...names: readonly string[]): string[] =>
    names.map((name) => `@aws-sdk/client-${name}`);
  test('match', () => {
    const built = [
      { name: 'settle', packages: client('dynamodb') },
      { name: 'watch', packages: client('dynamodb', 'sfn', 'sns') },
    ];
    expect(serviceFindings(built, services)).toEqual([]);
  });
  test('a client without a permission, a permission without a client', () => {
    expect(
      listCodes(
        serviceFindings([{ name: 'settle', packages: client('dynamodb', 'ec2') }], services),
      ),
    ).toEqual(['ClientWithoutPermission settle']);
    expect(
      listCodes(
        serviceFindings([{ name: 'watch', packages: client('dynamodb', 'sfn') }], services),
      ),
    ).toEqual(['PermissionWithoutClient watch']);
    expect(
      listCodes(serviceFindings([{ name: 'new', packages: client('dynamodb') }], services)),
    ).toEqual(['ClientWithoutPermission new']);
  });
  test.each([
    [true, ['execute-api'], []],
    [true, [], ['ClientWithoutPermission self-test']],
    [false, ['execute-api'], ['PermissionWithoutClient self-test']],
  ])('the client of the HTTP API (%s) and the permissions %j', (hasApiClient, allowed, codes) => {
    const built = [{ name: 'self-test', packages: [], hasApiClient }];
    expect(listCodes(serviceFindings(built, new Map([['self-test', allowed]])))).toEqual(codes);
  });
  test('are read from the template', () => {
    const [home] = deployments;
    if (!home) throw new Error('there is no deployment');
    const found = listAllowedServices(resolved(loadTemplate(join(root, 'template.yaml')), home));
    expect(found.get('settle')).toEqual(['dynamodb', 'logs', 'xray']);
    expect(found.size).toBe(20);
  });
});

describe('bundles', () => {
  const budget = parseBudget('{"settle":{"maxBytes":1000,"clients":["dynamodb"]}}');
  const settle: BuiltFunction = {
    name: 'settle',
    file: '/none/settle.mjs',
    bytes: 900,
    packages: ['@aws-sdk/client-dynamodb', 'zod'],
  };
  const development = ['dynalite', '@cloud-copilot/iam-simulate'];
  test('within its budget', () => {
    expect(bundleFindings([settle], budget, development)).toEqual([]);
  });
  test.each<[string, BuiltFunction[], string[]]>([
    ['too large', [{ ...settle, bytes: 1001 }], ['BundleTooLarge settle']],
    ['so small that the budget is loose', [{ ...settle, bytes: 799 }], ['BudgetTooLoose settle']],
    [
      'a client it does not need',
      [{ ...settle, packages: [...settle.packages, '@aws-sdk/client-kms'] }],
      ['ClientNotNeeded settle'],
    ],
    ['a client it lost', [{ ...settle, packages: ['zod'] }], ['ClientGone settle']],
    [
      'a package for development',
      [{ ...settle, packages: [...settle.packages, 'dynalite'] }],
      ['DevelopmentPackage settle'],
    ],
    [
      'a function without a budget',
      [settle, { ...settle, name: 'verify' }],
      ['BundleWithoutBudget verify'],
    ],
    ['a budget without a function', [], ['BundleMissing settle']],
  ])('%s', (_, built, codes) => {
    expect(listCodes(bundleFindings(built, budget, development))).toEqual(codes);
  });
  describe('each is loaded', () => {
    const load = (...texts: readonly string[]): string[] => {
      const folder = tempDirForTest('bundles-');
      const made = texts.map((text, index) => {
        const file = join(folder, `${index}.mjs`);
        writeFileSync(file, text);
        return { ...settle, name: `f${index}`, file };
      });
      return listCodes(loadFindings(made, {}));
    };
    test('and a missing handler is detected', () => {
      expect(
        load(
          'export const handler = async (event, context) => 1;',
          'export const main = () => 1;',
          'export const handler = (event, context, callback) => callback();',
          'export const handler = 1;',
        ),
      ).toEqual(['BundleWithoutHandler f1', 'HandlerWithCallback f2', 'BundleWithoutHandler f3']);
    });
    test('and one that does not load is detected', () => {
      expect(load("import 'nothing-of-this-name'; export const handler = () => 1;")).toEqual([
        'BundleBroken bundles',
      ]);
    });
  });
  test('every function has a budget, and only the DynamoDB client is in all of them', () => {
    const real = parseBudget(readFileSync(join(import.meta.dirname, 'bundle-budget.json'), 'utf8'));
    expect(Object.keys(real).sort()).toEqual([
      'alert-test',
      'announce',
      'answer',
      'assess',
      'conclude',
      'console',
      'drill',
      'fence',
      'fence-test',
      'prune',
      'reinstate',
      'rejoin',
      'relay',
      'release-key',
      'request-approval',
      'self-test',
      'settle',
      'slack',
      'start-on-alarm',
      'survey',
      'take-request',
      'take-term',
      'verify',
      'watch',
    ]);
    // Two functions release a key. Prune revokes grants, and Survey reads the key's state.
    const withKms = Object.entries(real).filter(([, { clients }]) => clients.includes('kms'));
    expect(withKms.map(([name]) => name)).toEqual([
      'prune',
      'reinstate',
      'release-key',
      'self-test',
      'survey',
    ]);
  });
});
