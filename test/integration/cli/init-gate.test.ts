import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registry.ts';
import { init } from '../../../cli/init/init.ts';
import type { Terminal } from '../../../cli/init/terminal.ts';
import { parseYaml } from '../../../cli/shared/yaml.ts';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { parseGuardConfig } from '../../../guard/config.ts';
import { dir, useCli } from '../../support/cli-harness.ts';
import { amber } from '../../support/core.ts';
import { hub, install, scriptedTerminal, allAnswers } from '../../support/init.ts';

useCli();

const out = (): string => join(dir, 'fleet.yaml');
const read = (): ReturnType<typeof parseValidatorsFile> =>
  parseValidatorsFile(parseYaml(readFileSync(out(), 'utf8'), 'f'), registry);
const withTerminal = (terminal: Terminal) =>
  init({ out: out(), add: false, force: false, yes: false, terminal: () => terminal });

beforeEach(() => {
  rmSync(out(), { force: true });
});

describe('init at a terminal, with custody gate', () => {
  test('prompts for the key’s location but not for onControlPlaneLoss, and lists what each node needs', async () => {
    const kmsKey = 'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab';
    const activeActive = [...hub.slice(0, -1), 'gate', 'alias/hub-1', kmsKey];
    const { terminal, printed, questions } = scriptedTerminal([
      ...activeActive,
      ...allAnswers.slice(hub.length, -3 - 1),
      'n',
      ...install,
      'y',
    ]);
    const { json, lines } = await withTerminal(terminal);
    expect(printed[1]).toBe(
      '  kmsKey: expected the ARN of a KMS key of one Region (no alias, no mrk- key)',
    );
    expect(questions.some((question) => question.startsWith('When the holder cannot'))).toBe(false);
    expect(read().validators[0]).toMatchObject({
      custody: 'gate',
      kmsKey,
      policy: { onControlPlaneLoss: 'stop' },
    });
    expect(json).toMatchObject({
      nodes: [
        {
          keys: ['arbiter#hub-1', `member#hub-1#${amber}`, `node#hub-1#${amber}`],
          policies: ['NodePolicyArn', 'GateNodePolicyArn', 'SigningNodePolicyArn'],
          guard: { custody: 'gate' },
        },
        {},
      ],
      commands: [
        `baton plan ${out()}`,
        `baton apply ${out()} --plan ID`,
        'baton gate add hub-1 amber',
        'baton gate add hub-1 cedar',
        'baton doctor hub-1 --vault',
      ],
    });
    for (const { guard } of json.nodes) {
      expect(parseGuardConfig(JSON.stringify(guard), 'g').custody).toBe('gate');
    }
    expect(lines.join('\n')).toContain(
      'attach NodePolicyArn, GateNodePolicyArn, SigningNodePolicyArn of the outputs',
    );
  });
  test('with a sealed key', async () => {
    const { terminal } = scriptedTerminal([
      ...hub.slice(0, -1),
      'gate',
      '',
      ...allAnswers.slice(hub.length, -3 - 1),
      'n',
      ...install,
      'y',
    ]);
    const { json } = await withTerminal(terminal);
    expect(read().validators[0]).toMatchObject({ custody: 'gate' });
    expect(read().validators[0]?.kmsKey).toBe(undefined);
    expect((json['commands'] as string[])[0]).toMatch(/^baton seal hub-1/);
  });
});
