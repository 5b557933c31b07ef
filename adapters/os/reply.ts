/** Reads untrusted HTTP responses, with a size limit. */

/**
 * @throws Error if the body is larger than `maxBytes`, so that the server cannot decide how much is
 * read.
 */
export const readBodyText = async (response: Response, maxBytes: number): Promise<string> => {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    size += chunk.length;
    if (size > maxBytes) throw new Error(`the response is larger than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
};
