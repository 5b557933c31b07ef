import { z } from 'zod';
import { tryParseAnyJson } from '../../core/parse.ts';
import { blocks, formatErrors } from './blocks.ts';
import type { MethodReply } from './methods.ts';
import type { Workspace } from './workspace.ts';

/**
 * A fake of hooks.slack.com/actions, where an app responds to a button press through its
 * response_url.
 */

const hookBody = z.strictObject({
  response_type: z.enum(['ephemeral', 'in_channel']).optional(),
  replace_original: z.boolean().optional(),
  delete_original: z.boolean().optional(),
  thread_ts: z.string().optional(),
  text: z.string().min(1).max(3_000).optional(),
  blocks: blocks.optional(),
});

const plain = (status: number, body: string): MethodReply => ({
  status,
  headers: { 'content-type': 'text/html' },
  body,
});

/**
 * Rejects a call with an authorization header, because a token grants more than this response
 * needs.
 */
export const handleHook = (
  workspace: Workspace,
  call: {
    readonly path: string;
    readonly contentType: string;
    readonly authorization: string | undefined;
    readonly body: string;
  },
): MethodReply => {
  if (!call.contentType.startsWith('application/json') || call.authorization !== undefined) {
    return plain(400, 'invalid_payload');
  }
  const parsed = hookBody.safeParse(tryParseAnyJson(call.body), { reportInput: true });
  if (!parsed.success) {
    return plain(
      400,
      formatErrors(parsed.error, '').some((error) => error.includes('/blocks'))
        ? 'invalid_blocks'
        : 'invalid_payload',
    );
  }
  const {
    text,
    blocks: newBlocks,
    thread_ts: threadTs,
    replace_original: replace,
    delete_original: remove,
    response_type: type,
  } = parsed.data;
  if (text === undefined && newBlocks === undefined && remove !== true)
    return plain(500, 'no_text');
  const hook = workspace.useHook(call.path);
  if (!hook) return plain(404, 'expired_url');
  const original = hook.ts === undefined ? undefined : workspace.messages.get(hook.ts);
  if (remove === true && original) workspace.remove(original);
  else if (replace === true && original) {
    workspace.edit(original, {
      ...(text === undefined ? {} : { text }),
      ...(newBlocks ? { blocks: newBlocks } : {}),
    });
  } else if (type === 'in_channel') {
    workspace.post({ text: text ?? '', blocks: newBlocks, threadTs, broadcast: false });
  } else {
    workspace.whisper({
      user: hook.user,
      threadTs: threadTs ?? original?.threadTs,
      text: text ?? '',
    });
  }
  return plain(200, 'ok');
};
