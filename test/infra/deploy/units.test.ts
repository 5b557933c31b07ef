import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { listCodes } from './finding.ts';
import { acceptedExposure } from './unit-exposure.ts';
import { exposureFindings, measureExposure, verifyUnit, verifyUnits } from './units.ts';

const folder = join(import.meta.dirname, '..', '..', '..', 'guard', 'systemd');
const names = ['baton-guard@.service', 'validator-bound.conf', 'validator-signer.conf'];
const points = Object.keys(acceptedExposure);
const absent = spawnSync('systemd-analyze', ['--version']).status !== 0;
const skipReason = 'systemd-analyze is not on this machine; .ci/run installs it';

/** Copies the unit files, with one replacement in one of them. */
const withChange = <T>(name: string, from: string, to: string, use: (copy: string) => T): T => {
  const copy = tempDirForTest('units-');
  for (const item of names) {
    const text = readFileSync(join(folder, item), 'utf8');
    if (item === name) expect(text).toContain(from);
    writeFileSync(join(copy, item), item === name ? text.replace(from, to) : text);
  }
  return use(copy);
};

describe('the exposure is compared with the accepted findings', () => {
  test('unchanged', () => {
    expect(exposureFindings({ overall: 2, points })).toEqual([]);
  });
  test('too high', () => {
    expect(listCodes(exposureFindings({ overall: 2.2, points }))).toEqual([
      'ExposureTooHigh baton-guard@.service',
    ]);
  });
  test('an unexplained finding and a stale explanation', () => {
    expect(
      listCodes(
        exposureFindings({
          overall: 2,
          points: [...points.filter((point) => point !== 'PrivateUsers'), 'PrivateTmp'],
        }),
      ),
    ).toEqual(['ExposureUnexplained PrivateTmp', 'ExposureGone PrivateUsers']);
  });
  test('every accepted finding has a reason', () => {
    expect(Object.values(acceptedExposure).filter((reason) => reason.length < 20)).toEqual([]);
  });
});

describe('systemd-analyze', () => {
  test('accepts the units', ({ skip }) => {
    if (absent) skip(skipReason);
    expect(verifyUnits(folder, ['validator-bound.conf', 'validator-signer.conf'])).toEqual([]);
  });
  test.for([
    ['baton-guard@.service', 'WatchdogSec=10', 'WatchdogSecs=10'],
    ['baton-guard@.service', 'Restart=always', 'Restart=sometimes'],
    ['validator-bound.conf', 'Restart=no', 'Restart=never'],
    ['validator-bound.conf', 'AssertPathExists=/', 'AssertPathExists='],
  ])('finds %s', ([name = '', from = '', to = ''], { skip }) => {
    if (absent) skip(skipReason);
    const found = withChange(name, from, to, (copy) =>
      listCodes(verifyUnits(copy, ['validator-bound.conf'])),
    );
    expect(found[0]).toMatch(/^UnitInvalid /);
  });
  test('accepts the unit of baton watch, and finds it sandboxed', ({ skip }) => {
    if (absent) skip(skipReason);
    const watchFolder = join(folder, '..', '..', 'cli', 'watch');
    expect(verifyUnit(watchFolder, 'baton-watch.service')).toEqual([]);
    expect(measureExposure(join(watchFolder, 'baton-watch.service')).overall).toBeLessThan(1.5);
  });
  test('scores the exposure of the guard', ({ skip }) => {
    if (absent) skip(skipReason);
    expect(exposureFindings(measureExposure(join(folder, 'baton-guard@.service')))).toEqual([]);
  });
  test('scores a higher exposure when a restriction is removed', ({ skip }) => {
    if (absent) skip(skipReason);
    const found = withChange('baton-guard@.service', 'NoNewPrivileges=yes\n', '', (copy) =>
      listCodes(exposureFindings(measureExposure(join(copy, 'baton-guard@.service')))),
    );
    expect(found).toEqual([
      'ExposureTooHigh baton-guard@.service',
      'ExposureUnexplained NoNewPrivileges',
    ]);
  });
});
