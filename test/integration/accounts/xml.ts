import { escapeXml } from '../../../local/aws/server.ts';

/** A value as the query protocol answers it. */
export const xml = (value: unknown, item = 'member'): string => {
  if (typeof value === 'string') return escapeXml(value);
  if (Array.isArray(value)) {
    return value.map((one) => `<${item}>${xml(one, item)}</${item}>`).join('');
  }
  return Object.entries(value ?? {})
    .map(([name, inner]) => `<${name}>${xml(inner, item)}</${name}>`)
    .join('');
};
