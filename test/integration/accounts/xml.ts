import { escapeXml } from '../../../local/aws/server.ts';

/** Serialises a value as in a response of the AWS query protocol. */
export const xml = (value: unknown, item = 'member'): string => {
  if (typeof value === 'string') return escapeXml(value);
  if (Array.isArray(value)) {
    return value.map((entry) => `<${item}>${xml(entry, item)}</${item}>`).join('');
  }
  return Object.entries(value ?? {})
    .map(([name, inner]) => `<${name}>${xml(inner, item)}</${name}>`)
    .join('');
};
