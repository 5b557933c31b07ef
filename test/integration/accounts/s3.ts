import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { closeServer, listen } from '../../../local/loopback.ts';
import { xml } from './xml.ts';

/** A fake S3 for existing buckets. A read without credentials needs an unexpired presigned URL. */
export const startS3 = async (hasBucket: (name: string) => boolean) => {
  const objects = new Map<string, Buffer>();
  const faults = { corrupts: false };
  const list = (bucket: string, prefix: string): string => {
    const contents = [...objects.keys()]
      .filter((path) => path.startsWith(`/${bucket}/${prefix}`))
      .map((path) => ({ Key: path.slice(`/${bucket}/`.length) }));
    return xml({ ListBucketResult: contents }, 'Contents');
  };
  const server = createServer((request, response) => {
    void buffer(request).then(
      (body) => {
        const { pathname, searchParams: link } = new URL(request.url ?? '', 'http://s3');
        const signedMs = Date.parse(
          link.get('X-Amz-Date')?.replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:') ?? '',
        );
        const isLive =
          link.has('X-Amz-Signature') &&
          Date.now() < signedMs + 1_000 * Number(link.get('X-Amz-Expires'));
        if (!request.headers.authorization && !(request.method === 'GET' && isLive)) {
          return response.writeHead(403).end();
        }
        const bucket = pathname.split('/')[1] ?? '';
        if (!hasBucket(bucket)) {
          return response.writeHead(404).end('<Error><Code>NoSuchBucket</Code></Error>');
        }
        if (link.has('list-type')) return response.end(list(bucket, link.get('prefix') ?? ''));
        if (request.method === 'DELETE') {
          objects.delete(pathname);
          return response.writeHead(204).end();
        }
        if (request.method === 'PUT') objects.set(pathname, body);
        const found = objects.get(pathname);
        if (!found) return response.writeHead(404).end();
        return response.end(
          request.method === 'GET' ? found.subarray(faults.corrupts ? 1 : 0) : undefined,
        );
      },
      () => response.destroy(),
    );
  });
  return { url: await listen(server), objects, faults, close: () => closeServer(server) };
};
