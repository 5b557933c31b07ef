import { join } from 'node:path';
import { assertRules, evaluateCondition } from './conditions.ts';
import { globalSections, withGlobals } from './globals.ts';
import type { StackOutput, Resolved, Resource, DeployTarget, Template } from './model.ts';
import { resolveParameters, type ParameterValue } from './parameters.ts';
import {
  onlyKeys,
  readYamlFile,
  TemplateError,
  requireString,
  requireTree,
  type Tree,
} from './read.ts';
import { generateName, shapes, type NamedResource, type StackPlace, type Shape } from './shapes.ts';
import { evaluate, noValue, type Environment } from './values.ts';

/**
 * One deployment of a template. It is resolved lazily, because a name may depend on a parameter, a
 * condition, or another resource's name.
 */

const resourceKeys = [
  'Type',
  'Properties',
  'Condition',
  'DependsOn',
  'Metadata',
  'DeletionPolicy',
  'UpdateReplacePolicy',
  'UpdatePolicy',
  'CreationPolicy',
];
const retentionPolicies = ['Delete', 'Retain', 'RetainExceptOnCreate', 'Snapshot'];
const getSection = ({ tree }: Template, name: string): Tree =>
  tree[name] === undefined ? {} : requireTree(name, tree[name]);

const getPartition = (region: string): string => {
  if (region.startsWith('cn-')) return 'aws-cn';
  return region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
};

const getPlace = ({ region, account }: DeployTarget): StackPlace => {
  const partition = getPartition(region);
  return {
    partition,
    region,
    account,
    suffix: partition === 'aws-cn' ? 'amazonaws.com.cn' : 'amazonaws.com',
  };
};

const literal = (at: string, value: unknown, allowed: readonly string[]): string => {
  const text = requireString(at, value);
  if (!allowed.includes(text)) {
    throw new TemplateError(at, `${text} is not one of ${allowed.join(', ')}`);
  }
  return text;
};

export class Resolution {
  readonly #template: Template;
  readonly #target: DeployTarget;
  readonly #place: StackPlace;
  readonly #parameters: Readonly<Record<string, ParameterValue>>;
  readonly #resources: Tree;
  readonly #conditions = new Map<string, boolean | null>();
  readonly #names = new Map<string, string | null>();
  /** Maps each resource to those that must exist before it. */
  readonly #dependencies = new Map<string, Set<string>>();

  constructor(template: Template, target: DeployTarget) {
    this.#template = template;
    this.#target = target;
    this.#place = getPlace(target);
    onlyKeys('Globals', getSection(template, 'Globals'), globalSections);
    this.#parameters = resolveParameters(
      getSection(template, 'Parameters'),
      target.parameters ?? {},
    );
    this.#resources = getSection(template, 'Resources');
  }

  #pseudo(name: string): unknown {
    const { partition, region, account, suffix } = this.#place;
    const { stack } = this.#target;
    const values: Record<string, unknown> = {
      'AWS::Partition': partition,
      'AWS::Region': region,
      'AWS::AccountId': account,
      'AWS::URLSuffix': suffix,
      'AWS::StackName': stack,
      'AWS::StackId': `arn:${partition}:cloudformation:${region}:${account}:stack/${stack}/00000000-0000-4000-8000-000000000000`,
      'AWS::NoValue': noValue,
    };
    return values[name];
  }

  #holds = (at: string, name: string): boolean => {
    const cached = this.#conditions.get(name);
    if (cached === null) throw new TemplateError(at, `condition ${name} refers to itself`);
    if (cached !== undefined) return cached;
    const all = getSection(this.#template, 'Conditions');
    if (!(name in all)) throw new TemplateError(at, `there is no condition ${name}`);
    this.#conditions.set(name, null);
    const isTrue = evaluateCondition(this.#environment(null), `Conditions.${name}`, all[name]);
    this.#conditions.set(name, isTrue);
    return isTrue;
  };

  /** What the resource `owner` can reference. Null stands for a condition or rule. */
  #environment(owner: string | null): Environment {
    const addDependency = (at: string, id: string): void => {
      if (owner === null) {
        throw new TemplateError(at, `${id} is a resource, which cannot be seen here`);
      }
      this.#dependencies.set(owner, (this.#dependencies.get(owner) ?? new Set()).add(id));
    };
    return {
      ref: (at, name) => {
        const value = this.#pseudo(name) ?? this.#parameters[name];
        if (value !== undefined) return value;
        const resource = this.#named(at, name);
        addDependency(at, name);
        return resource.shape.ref(resource);
      },
      attribute: (at, id, attribute) => {
        const resource = this.#named(at, id);
        addDependency(at, id);
        const getAttribute = resource.shape.attributes[attribute];
        if (!getAttribute)
          throw new TemplateError(at, `${resource.type} has no attribute ${attribute}`);
        return getAttribute(resource);
      },
      holds: this.#holds,
      mapping: (at, map, top, second) => {
        const value = requireTree(
          at,
          requireTree(at, getSection(this.#template, 'Mappings')[map])[top],
        )[second];
        if (value === undefined) {
          throw new TemplateError(at, `there is nothing at ${map}.${top}.${second}`);
        }
        return value;
      },
      include: (_at, location) =>
        readYamlFile(join(this.#template.folder, location), { tags: false }),
      imported: (at, name) => {
        const value = this.#target.imports?.[name];
        if (value === undefined) throw new TemplateError(at, `no stack exports ${name}`);
        return value;
      },
    };
  }

  #raw(at: string, id: string): Tree {
    if (!(id in this.#resources)) {
      throw new TemplateError(at, `there is no parameter or resource ${id}`);
    }
    return requireTree(`Resources.${id}`, this.#resources[id]);
  }

  #exists(at: string, id: string): boolean {
    const condition = this.#raw(at, id)['Condition'];
    return condition === undefined || this.#holds(at, requireString(at, condition));
  }

  #shape(id: string): { type: string; shape: Shape } {
    const type = requireString(`Resources.${id}.Type`, this.#raw(id, id)['Type']);
    const shape = shapes[type];
    if (!shape) throw new TemplateError(`Resources.${id}`, `unknown type ${type}`);
    return { type, shape };
  }

  #properties(id: string): Tree {
    const at = `Resources.${id}.Properties`;
    const { Type: type, Properties: own = {} } = this.#raw(id, id);
    return requireTree(
      at,
      withGlobals(getSection(this.#template, 'Globals'), type, requireTree(at, own)),
    );
  }

  #named(at: string, id: string): NamedResource & { type: string; shape: Shape } {
    if (!this.#exists(at, id)) {
      throw new TemplateError(at, `${id} is not created here: its condition does not hold`);
    }
    const { type, shape } = this.#shape(id);
    const resource = { ...this.#place, stack: this.#target.stack, logicalId: id };
    const cached = this.#names.get(id);
    if (cached === null) throw new TemplateError(at, `the name of ${id} refers to itself`);
    if (cached !== undefined) return { ...resource, name: cached, type, shape };
    this.#names.set(id, null);
    const place = `Resources.${id}.Properties.${shape.naming ?? ''}`;
    const given = shape.naming === undefined ? undefined : this.#properties(id)[shape.naming];
    const value = given === undefined ? noValue : evaluate(this.#environment(id), place, given);
    const name = value === noValue ? generateName(resource) : requireString(place, value);
    this.#names.set(id, name);
    return { ...resource, name, type, shape };
  }

  #resource(id: string): Resource {
    const at = `Resources.${id}`;
    const raw = this.#raw(at, id);
    onlyKeys(at, raw, resourceKeys);
    const { type } = this.#shape(id);
    const declared = raw['DependsOn'] ?? [];
    const dependsOn = (Array.isArray(declared) ? declared : [declared]).map((dependency) =>
      requireString(`${at}.DependsOn`, dependency),
    );
    // Like CloudFormation, ignore a dependency that is not created.
    const present = dependsOn.filter((dependency) => this.#exists(`${at}.DependsOn`, dependency));
    this.#dependencies.set(id, new Set([...(this.#dependencies.get(id) ?? []), ...present]));
    const {
      DeletionPolicy: deletion,
      UpdateReplacePolicy: replacement,
      Condition: condition,
    } = raw;
    return {
      Type: type,
      Properties: requireTree(
        at,
        evaluate(this.#environment(id), `${at}.Properties`, this.#properties(id)),
      ),
      Metadata: requireTree(
        at,
        evaluate(this.#environment(id), `${at}.Metadata`, raw['Metadata'] ?? {}),
      ),
      DependsOn: present,
      ...(deletion === undefined
        ? {}
        : { DeletionPolicy: literal(`${at}.DeletionPolicy`, deletion, retentionPolicies) }),
      ...(replacement === undefined
        ? {}
        : {
            UpdateReplacePolicy: literal(
              `${at}.UpdateReplacePolicy`,
              replacement,
              retentionPolicies,
            ),
          }),
      ...(condition === undefined ? {} : { Condition: requireString(at, condition) }),
    };
  }

  #rejectCycles(): void {
    const done = new Set<string>();
    const visit = (id: string, path: readonly string[]): void => {
      if (path.includes(id)) {
        throw new TemplateError(
          'Resources',
          `circular dependency ${[...path.slice(path.indexOf(id)), id].join(' → ')}`,
        );
      }
      if (done.has(id)) return;
      for (const next of this.#dependencies.get(id) ?? []) visit(next, [...path, id]);
      done.add(id);
    };
    for (const id of this.#dependencies.keys()) visit(id, []);
  }

  #outputs(): Record<string, StackOutput> {
    const outputs: Record<string, StackOutput> = {};
    for (const [name, raw] of Object.entries(getSection(this.#template, 'Outputs'))) {
      const at = `Outputs.${name}`;
      const output = requireTree(at, raw);
      onlyKeys(at, output, ['Value', 'Description', 'Export', 'Condition']);
      if (
        output['Condition'] !== undefined &&
        !this.#holds(at, requireString(at, output['Condition']))
      ) {
        continue;
      }
      const description = output['Description'];
      const value = requireString(at, evaluate(this.#environment(at), at, output['Value']));
      outputs[name] = {
        Value: value,
        ...(description === undefined ? {} : { Description: requireString(at, description) }),
      };
    }
    return outputs;
  }

  run(): Resolved {
    const names = Object.keys(getSection(this.#template, 'Conditions'));
    const conditions = Object.fromEntries(
      names.map((name) => [name, this.#holds('Conditions', name)]),
    );
    assertRules(this.#environment(null), getSection(this.#template, 'Rules'));
    const ids = Object.keys(this.#resources).filter((id) => this.#exists('Resources', id));
    // Resources that are not created must still have a known type.
    for (const id of Object.keys(this.#resources)) this.#shape(id);
    const resources = Object.fromEntries(ids.map((id) => [id, this.#resource(id)]));
    const outputs = this.#outputs();
    this.#rejectCycles();
    const environment = this.#environment('caller');
    return {
      ...this.#place,
      stack: this.#target.stack,
      parameters: this.#parameters,
      conditions,
      resources,
      outputs,
      ref: (id) => {
        const resource = this.#named('ref', id);
        return resource.shape.ref(resource);
      },
      attribute: (id, attribute) => environment.attribute('attribute', id, attribute),
    };
  }
}
