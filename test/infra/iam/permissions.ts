import type { EvaluatedRequest } from './record.ts';
import { toArray, type Stack, type Statement } from './stack.ts';

/**
 * Splits policies into individual permissions: each action of a statement, and each item key and
 * attribute that its conditions name.
 */

const listConditionValues = (condition: Statement['Condition'], key: string): readonly string[] =>
  Object.entries(condition ?? {}).flatMap(([operator, conditions]) =>
    operator === 'Null' || operator.includes('Not') ? [] : toArray(conditions[key]),
  );

const formatPermission = (
  holder: string,
  statement: Statement,
  ...rest: readonly string[]
): string => [holder, statement.Sid ?? '', ...rest].join(' ');

export const listPermissions = (stack: Stack): readonly string[] =>
  Object.values(stack.identity)
    .flat()
    .flatMap(({ holder, statements }) =>
      statements
        .filter(({ Effect }) => Effect === 'Allow')
        .flatMap((statement) =>
          toArray(statement.Action).flatMap((action) => [
            formatPermission(holder, statement, action),
            ...listConditionValues(statement.Condition, 'dynamodb:LeadingKeys').map((key) =>
              formatPermission(holder, statement, action, key),
            ),
            ...listConditionValues(statement.Condition, 'dynamodb:Attributes').map((name) =>
              formatPermission(holder, statement, action, `.${name}`),
            ),
          ]),
        ),
    )
    .filter((item, index, all) => all.indexOf(item) === index);

const toCharacterPattern = (character: string): string =>
  character === '?' ? '.' : character.replace(/\W/, '\\$&');

const matches = (pattern: string, value: string): boolean =>
  new RegExp(
    `^${pattern.replaceAll(/\$\{[^}]*\}|\*|[^*]/g, (part) => (part === '*' || part.startsWith('${') ? '.*' : toCharacterPattern(part)))}$`,
  ).test(value);

/** The permissions that no recorded call needed. */
export const findUnusedPermissions = (
  stack: Stack,
  evaluated: readonly EvaluatedRequest[],
): readonly string[] => {
  const used = evaluated.flatMap(({ by, question: request }) =>
    by.map((statement) => ({
      begin: `${statement} ${request.action}`,
      keys: toArray(request.context?.['dynamodb:LeadingKeys']),
      attributes: toArray(request.context?.['dynamodb:Attributes']),
    })),
  );
  return listPermissions(stack).filter((permission) => {
    const [holder = '', sid = '', action = '', ...words] = permission.split(' ');
    // A policy variable with a default contains a space.
    const detail = words.join(' ');
    return !used.some(({ begin, keys, attributes }) => {
      if (begin !== `${holder} ${sid} ${action}`) return false;
      if (detail === '') return true;
      return detail.startsWith('.')
        ? attributes.includes(detail.slice(1))
        : keys.some((key) => matches(detail, key));
    });
  });
};
