import { test } from 'vitest';
import { expectRefusal } from '../../test/support/admission.ts';
import { adoptCommand } from '../safety/table-identity.ts';
import { requireSafeTable } from './table.ts';

const tables = {
  safe: { state: 'safe' },
  unreadable: { state: 'unknown' },
  inconsistent: { state: 'unsafe' },
  restored: { state: 'unsafe', next: adoptCommand },
} as const;

test.each([
  ['safe', ['enrol'], null],
  ['unreadable', ['adopt'], 'LeaseUnreachable'],
  ['inconsistent', ['adopt'], 'TableUnsafe'],
  ['restored', ['adopt', 'change', 'restore'], null],
  ['restored', ['change', 'enrol'], 'TableUnsafe'],
  ['restored', ['export'], 'TableUnsafe'],
  ['restored', ['use'], 'TableUnsafe'],
] as const)('a table that is %s, for %j: %s', (name, purposes, code) => {
  expectRefusal(() => requireSafeTable({ ...tables[name], sentence: name }, purposes), code);
});
