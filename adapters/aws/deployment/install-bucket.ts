import { createHash } from 'node:crypto';
import { GetObjectCommand, PutObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';

export const sha256Hex = (bytes: Uint8Array | string): string =>
  createHash('sha256').update(bytes).digest('hex');

/** The longest that one job on a node may take. */
const linkSeconds = 900;

/**
 * Distributes files to nodes. A presigned URL works from any account and from outside AWS, so nodes
 * need no permissions on the bucket.
 */
export class InstallBucket {
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #stored = new Set<string>();

  constructor(client: S3Client, bucket: string) {
    this.#client = client;
    this.#bucket = bucket;
  }

  async publish(bytes: Uint8Array): Promise<{ url: string; sum: string }> {
    const sum = sha256Hex(bytes);
    const object = { Bucket: this.#bucket, Key: sum };
    if (!this.#stored.has(sum)) {
      await this.#client.send(new PutObjectCommand({ ...object, Body: bytes }));
    }
    this.#stored.add(sum);
    return {
      sum,
      url: await getSignedUrl(this.#client, new GetObjectCommand(object), {
        expiresIn: linkSeconds,
      }),
    };
  }
}
