import { Guide, splitCommands } from '../guide.ts';

/** The checklists of docs/advanced.md for CometBFT. Every code block of theirs becomes an item. */

export type ChecklistItem =
  /** `meanwhile` is typed in a second terminal, once `command` waits for it. */
  | { readonly command: string; readonly meanwhile?: readonly string[] }
  /** The validator's fields that change in validators.yaml. */
  | { readonly fields: string };

export const changedId = 'hub-2';

const page = 'docs/advanced.md';

const readItems = (guide: Guide, heading: string): ChecklistItem[] => {
  const items: ChecklistItem[] = [];
  for (const { language, body } of guide.blocks(heading)) {
    if (language === 'yaml') items.push({ fields: body });
    else if (language !== 'sh') throw new Error(`"${heading}" has a ${language} block`);
    else if (body.startsWith('# In a second terminal')) {
      const waiting = items.pop();
      if (!waiting || !('command' in waiting)) throw new Error(`nothing waits for ${body}`);
      items.push({ ...waiting, meanwhile: splitCommands(body) });
    } else items.push(...splitCommands(body).map((command) => ({ command })));
  }
  return items;
};

export const readChange = (ids: Record<'amber' | 'birch' | 'cedar', string>): ChecklistItem[] => {
  const guide = Guide.read(page);
  guide.substitute({
    'i-0a1b2c3d4e5f60718': ids.amber,
    'i-0b2c3d4e5f6071829': ids.birch,
    'i-0c3d4e5f607182930': ids.cedar,
  });
  return readItems(guide, 'Change to active-active');
};

/** The recovery copy and its identity keep their names when the validator's id changes. */
export const readWayOut = (validator: string): ChecklistItem[] => {
  const guide = Guide.read(page);
  const files = ['hub-1.key.age', 'hub-1.identity.txt'].map((file) => [file, file] as const);
  guide.substitute({ 'hub-1': validator, ...Object.fromEntries(files) });
  return readItems(guide, 'Leave active-active');
};
