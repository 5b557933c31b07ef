import type { State } from './metric-state.ts';
import { UnknownToEvaluator } from './statistics.ts';

/** The AlarmRule of a composite alarm. */

export type Rule =
  | { readonly kind: 'is'; readonly state: State; readonly alarm: string }
  | { readonly kind: 'constant'; readonly value: boolean }
  | { readonly kind: 'not'; readonly rule: Rule }
  | { readonly kind: 'and' | 'or'; readonly rules: readonly Rule[] };

const maxElements = 500;
const maxChildren = 100;
const stateNames = ['ALARM', 'OK', 'INSUFFICIENT_DATA'];
const tokenPattern = /\s*(?:("[^"]*")|([A-Za-z0-9_:.\-/]+)|([()]))/y;

const tokenize = (text: string): string[] => {
  const tokens: string[] = [];
  tokenPattern.lastIndex = 0;
  const trimmed = text.trimEnd();
  while (tokenPattern.lastIndex < trimmed.length) {
    const match = tokenPattern.exec(trimmed);
    if (!match) throw new UnknownToEvaluator(`rule ${text}`);
    tokens.push(match[0].trim());
  }
  return tokens;
};

class Reader {
  at = 0;
  readonly tokens: readonly string[];
  constructor(tokens: readonly string[]) {
    this.tokens = tokens;
  }

  is(keyword: string): boolean {
    return this.tokens[this.at]?.toUpperCase() === keyword;
  }

  take(keyword?: string): string {
    const token = this.tokens[this.at];
    if (token === undefined || (keyword !== undefined && token !== keyword)) {
      throw new UnknownToEvaluator(`rule: ${keyword ?? 'more'} expected`);
    }
    this.at += 1;
    return token;
  }

  joined(keyword: 'OR' | 'AND'): Rule {
    const next = (): Rule => (keyword === 'OR' ? this.joined('AND') : this.single());
    const rules = [next()];
    while (this.is(keyword)) {
      this.take();
      rules.push(next());
    }
    return rules.length === 1
      ? (rules[0] as Rule)
      : { kind: keyword === 'OR' ? 'or' : 'and', rules };
  }

  single(): Rule {
    if (this.is('NOT')) {
      this.take();
      return { kind: 'not', rule: this.single() };
    }
    const token = this.take();
    if (token === '(') {
      const rule = this.joined('OR');
      this.take(')');
      return rule;
    }
    if (['TRUE', 'FALSE'].includes(token.toUpperCase())) {
      return { kind: 'constant', value: token.toUpperCase() === 'TRUE' };
    }
    if (!stateNames.includes(token)) throw new UnknownToEvaluator(`rule: ${token}`);
    this.take('(');
    const alarm = this.take().replace(/^"(.*)"$/, '$1');
    this.take(')');
    return { kind: 'is', state: token as State, alarm };
  }
}

/** The names or ARNs of the alarms that a rule refers to. */
export const listChildren = (rule: Rule): string[] => {
  if (rule.kind === 'is') return [rule.alarm];
  if (rule.kind === 'not') return listChildren(rule.rule);
  return rule.kind === 'constant' ? [] : rule.rules.flatMap(listChildren);
};

/** @throws UnknownToEvaluator if the text is not a rule, or exceeds CloudWatch's limits. */
export const parseRule = (text: string): Rule => {
  const tokens = tokenize(text);
  const reader = new Reader(tokens);
  const rule = reader.joined('OR');
  if (reader.at < tokens.length) {
    throw new UnknownToEvaluator(`rule: ${tokens[reader.at]} after its end`);
  }
  const elements = tokens.filter(
    (token) => token === '(' || ['TRUE', 'FALSE'].includes(token.toUpperCase()),
  ).length;
  if (elements > maxElements || new Set(listChildren(rule)).size > maxChildren) {
    throw new UnknownToEvaluator('a rule of this size');
  }
  return rule;
};

/** `getState` throws for an alarm that does not exist. */
export const evaluateRule = (rule: Rule, getState: (alarm: string) => State): boolean => {
  if (rule.kind === 'is') return getState(rule.alarm) === rule.state;
  if (rule.kind === 'constant') return rule.value;
  if (rule.kind === 'not') return !evaluateRule(rule.rule, getState);
  return rule.kind === 'and'
    ? rule.rules.every((rule) => evaluateRule(rule, getState))
    : rule.rules.some((rule) => evaluateRule(rule, getState));
};
