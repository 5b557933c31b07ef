import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { documentNames, getDocumentFile, renderDocument } from './documents.ts';
import { readYaml } from '../../local/template/read.ts';
import { getArn, ref, sub, when } from './helpers/cloudformation.ts';
import { toYaml } from './helpers/to-yaml.ts';
import { parameterGroups, parameters } from './parameters.ts';
import { resourceGroups } from './resource-groups.ts';
import { mergeResources, renderTemplate } from './template.ts';

test('template.yaml is current: if this fails, run `npm run template`', () => {
  expect(readFileSync(new URL('../../template.yaml', import.meta.url), 'utf8')).toBe(
    renderTemplate(),
  );
});

test.each(documentNames)(
  '%s.yaml is current: edit infra/scripts/, then `npm run template`',
  (name) => {
    expect(readFileSync(getDocumentFile(name), 'utf8')).toBe(renderDocument(name));
  },
);

test('a logical id that is defined twice is rejected', () => {
  const group = { Topic: { Type: 'AWS::SNS::Topic', Properties: {} } } as const;
  expect(() => mergeResources(group, group)).toThrow('Topic is defined twice');
});

test('each group of resources begins with its heading and sentence', () => {
  const text = renderTemplate();
  for (const { title, summary, resources } of resourceGroups) {
    const [first] = Object.keys(resources);
    expect(text).toContain(`  # ===== ${title} =====\n  # ${summary}\n  ${first}:\n`);
  }
});

describe('the parameters', () => {
  test('are each in one group', () => {
    expect(Object.values(parameterGroups).flat().sort()).toEqual(Object.keys(parameters).sort());
  });

  test('begin with those for a new stack, because sam deploy --guided asks in that order', () => {
    const template = readYaml(renderTemplate(), { tags: true }) as { Parameters: object };
    const first = parameterGroups['Start here'] ?? [];
    expect(first).toContain('AlertEmail');
    expect(Object.keys(template.Parameters).slice(0, first.length)).toEqual(first);
  });

  test('have short descriptions: move the rest to parameter-details.ts', () => {
    const long = Object.entries(parameters).filter(
      ([, { Description }]) => Description.length > 160,
    );
    expect(long).toEqual([]);
  });
});

describe('toYaml', () => {
  test('refuses a comment for an entry that does not exist', () => {
    const comment = { path: ['Resources', 'Queue'], lines: ['Alerts'] };
    expect(() => toYaml({ Resources: { Topic: {} } }, [comment])).toThrow('Resources.Queue');
  });

  test('writes intrinsic functions in short form and omits undefined properties', () => {
    const text = toYaml({ Key: when('Home', getArn('TableKey')), Absent: undefined });
    expect(text).toBe('{ Key: !If [ Home, !GetAtt TableKey.Arn, !Ref AWS::NoValue ] }\n');
  });

  test('round-trips through the strict reader, which rejects aliases and YAML 1.1 ambiguities', () => {
    const shared = { Mode: 'OFF', Null: 'false', Account: '012345670123' };
    const template = {
      First: shared,
      Second: shared,
      Body: sub('{\n  "a": 1\n}\n'),
      Nested: { 'Fn::Not': ref('DryRun') },
    };
    expect(readYaml(toYaml(template), { tags: true })).toEqual(template);
  });
});
