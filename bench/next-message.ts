import { once } from 'node:events';
import type { ChildProcess } from 'node:child_process';

/**
 * Waits for the next message from a child process.
 * @param childName names the child in the error message.
 * @throws Error if the child exits first.
 */
export const nextMessage = async <T>(child: ChildProcess, childName: string): Promise<T> => {
  const controller = new AbortController();
  const { signal } = controller;
  try {
    const ended = once(child, 'exit', { signal }).then(() => {
      throw new Error(`${childName} ended before it answered`);
    });
    const [message] = (await Promise.race([once(child, 'message', { signal }), ended])) as [T];
    return message;
  } finally {
    // Remove the unused listener, or they would pile up on a child that sends many messages.
    controller.abort();
  }
};
