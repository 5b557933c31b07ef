import { PutItemCommand, type AttributeValue, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tagDisk } from '../../adapters/os/tag.ts';
import type { Release } from './tree.ts';

/** Loads the samples that `make.ts` captured from a release. */

export const sampleFile = (release: Release, name: string): string =>
  join(import.meta.dirname, release, name);

/** JSON holds a binary attribute of an item as an object of numbers. */
const reviveBytes = (key: string, value: unknown): unknown =>
  key === 'B' ? Uint8Array.from(Object.values(value as Record<string, number>)) : value;

export const sample = <T>(release: Release, name: string): T =>
  JSON.parse(readFileSync(sampleFile(release, name), 'utf8'), reviveBytes) as T;

/** Writes the release's items into the table `baton`. */
export const restoreItems = async (client: DynamoDBClient, release: Release): Promise<void> => {
  for (const item of sample<Record<string, AttributeValue>[]>(release, 'items.json')) {
    await client.send(new PutItemCommand({ TableName: 'baton', Item: item }));
  }
};

/** The text of each file of a guard's state folder. Null is a tag (adapters/os/tag.ts). */
export type StoredFolder = Readonly<Record<string, string | null>>;

/**
 * A tag's name ends in its creation time. With the stored name, the tag would be detected as a
 * copy.
 */
export const restoreFolder = (folder: string, files: StoredFolder): void => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    if (text === null) {
      mkdirSync(path);
      renameSync(path, path.replace(/[^@]+$/, tagDisk.getBirthTime(path)));
    } else writeFileSync(path, text, { mode: 0o600 });
  }
};
