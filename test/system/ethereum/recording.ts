import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import { request, type HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { getReplyKey, type RecordedReplies } from '../../support/chains/beacon.ts';

/** Records a beacon node's responses. A repeated request gets the first one, so the head stays. */
export const createRecorder = (): { replies: RecordedReplies; request: HttpRequest } => {
  const replies: RecordedReplies = {};
  return {
    replies,
    request: async (url, options, signal) => {
      const { status, text } = await request(url, options, signal);
      const reply = (replies[getReplyKey(url, options.body)] ??= {
        status,
        body: text === '' ? null : JSON.parse(text),
      });
      return { status: reply.status, text: JSON.stringify(reply.body) };
    },
  };
};

export const writeFixture = (name: string, content: unknown): void => {
  const path = join(root, 'chains/ethereum/fixtures', name);
  writeFileSync(path, `${JSON.stringify(content, null, 2)}\n`);
};
