import type { Obstacle } from '../../chains/launch.ts';
import type { ClientLayout, ForeignFile } from '../../chains/layout.ts';
import { hashJson } from '../../core/canonical.ts';
import { pluralize } from '../../core/format.ts';
import { KeyWalk } from './key-walk.ts';

/** Keys that are not this validator's. No lease covers them, so another machine may sign with them. */

interface ForeignKeys {
  readonly obstacle: Obstacle | null;
  readonly files: readonly ForeignFile[];
  /** Why one may have been missed. */
  readonly failure: string | null;
}

interface ForeignKeySearch {
  readonly layout: ClientLayout;
  readonly places: readonly string[];
  readonly keyDir: string;
  /** Files that count as the node's own key already. */
  readonly ownFiles: ReadonlySet<string>;
}

/** It includes the folders that the guard imports into, because an operator can import there too. */
export const findForeignKeys = async ({
  layout,
  places,
  keyDir,
  ownFiles,
}: ForeignKeySearch): Promise<ForeignKeys> => {
  const obstacles: Obstacle[] = [];
  const files: ForeignFile[] = [];
  const walk = new KeyWalk({
    purpose: 'places',
    excluded: [keyDir],
    isSkipped: (path) => ownFiles.has(path) || layout.isImported?.(path) === true,
    recognize: async (file) => {
      const obstacle = await layout.describeForeignKey?.(file);
      if (!obstacle) return 'other';
      obstacles.push(obstacle);
      const match = await layout.recognize(file);
      if (match === 'other') files.push({ path: file.path, hash: hashJson(file.text) });
      return match;
    },
  });
  await walk.find(places);
  const [first = layout.foreignSigner, ...others] = obstacles;
  const more = others.length > 0 ? `, and ${pluralize(others.length, 'more such file')}` : '';
  const obstacle = first ? { ...first, cause: first.cause + more } : null;
  return { obstacle, files, failure: walk.failure };
};
