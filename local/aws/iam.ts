import type { Resolved } from '../template/index.ts';
import { escapeXml, getText, ServiceError, type Service } from './server.ts';
import { findResourcesByType } from './sites.ts';

/** A fake of IAM's lists. The account has the stack's roles and groups, and whoever has credentials. */

interface Account {
  readonly getStack: () => Resolved;
  readonly listPrincipals: () => readonly string[];
}

/** IAM may return fewer items than were requested. */
const pageSize = 20;

const formatPage = (
  { list, field }: { readonly list: string; readonly field: string },
  values: readonly string[],
  marker: string,
): string => {
  const start = Number(marker);
  const end = start + pageSize;
  const members = values
    .slice(start, end)
    .map((value) => `<member><${field}>${escapeXml(value)}</${field}></member>`);
  const isTruncated = end < values.length;
  const next = isTruncated ? `<Marker>${end}</Marker>` : '';
  return `<${list}>${members.join('')}</${list}><IsTruncated>${isTruncated}</IsTruncated>${next}`;
};

export const localIam = ({ getStack, listPrincipals }: Account): Service => ({
  target: '2010-05-08',
  handle: async (action, input) => {
    const stack = getStack();
    const marker = getText(input, 'Marker');
    const arns = listPrincipals().filter((arn) => arn.includes(`::${stack.account}:`));
    switch (action) {
      case 'ListUsers': {
        const users = new Set(arns.filter((arn) => arn.includes(':user/')));
        return formatPage({ list: 'Users', field: 'Arn' }, [...users], marker);
      }
      case 'ListRoles': {
        const roles = new Set([
          ...findResourcesByType([stack], 'AWS::IAM::Role').keys(),
          ...arns.flatMap((arn) => /:assumed-role\/([^/]+)/.exec(arn)?.[1] ?? []),
        ]);
        return formatPage({ list: 'Roles', field: 'RoleName' }, [...roles], marker);
      }
      case 'GetGroup': {
        const name = getText(input, 'GroupName');
        if (!findResourcesByType([stack], 'AWS::IAM::Group').has(name)) {
          throw new ServiceError('NoSuchEntity', `there is no group ${name}`);
        }
        return formatPage({ list: 'Users', field: 'Arn' }, [], marker);
      }
      default:
        throw new ServiceError('InvalidAction', `iam:${action} is not served here`);
    }
  },
});
