import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { signerLabel, signerUnknown } from '../../../core/view/signing-status.ts';
import { root } from '../../../adapters/os/installation.ts';

/** No sentence about who may sign is written anywhere but in core/view/signing-status.ts. */

const claim = /\b(?:may|allowed to) sign\b|\bwho signs now\b|\bhas the right to sign\b/i;
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** Texts that use these words without naming a signer. */
const others: Readonly<Record<string, string>> = {
  'cli/program/help.ts': 'show who may sign',
  'cli/commands/status/command.ts': 'show who may sign',
  'functions/failover/verify.ts': 'may sign nothing up to',
};

const findClaims = (source: string): string[] => {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (
      (ts.isStringLiteralLike(node) || ts.isTemplateLiteralToken(node)) &&
      claim.test(node.text)
    ) {
      found.push(node.text);
    }
    ts.forEachChild(node, visit);
  };
  if (claim.test(source)) visit(ts.createSourceFile('x.ts', source, ts.ScriptTarget.Latest));
  return found;
};

test('the search finds such a message, and ignores comments', () => {
  expect(findClaims('// who may sign\nsay(`${holder} may sign`);')).toEqual([' may sign']);
});

test('only the view states who may sign', () => {
  // The guard and the safety kernel make that decision, and word their own reasons.
  const files = globSync('{adapters/aws,adapters/alerts,cli,core,functions,local}/**/*.ts', {
    cwd: root,
  }).filter((file) => !/\.test\.ts$|^core\/safety\/|node_modules/.test(file));
  const offenders = files.filter((file) =>
    findClaims(read(file)).some((text) => !text.includes(others[file] ?? '\0')),
  );
  expect(offenders).toEqual(['core/view/signing-status.ts']);
});

test('the workflow repeats what Conclude read, or says that it does not know', () => {
  const lines = read('statemachines/failover.asl.json')
    .split('\n')
    .filter((line) => !line.includes('"Comment"') && claim.test(line));
  expect(lines).toEqual([
    expect.stringContaining(`${signerLabel}: ${signerUnknown}.`),
    expect.stringContaining(`${signerLabel}: ' & $states.result.Payload.who`),
  ]);
});
