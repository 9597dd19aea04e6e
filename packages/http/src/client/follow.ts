import type { Nodes } from './nodes.js';
import { EVENT_STREAM, SUSPECT_HEADER, TYPED_JSON, type Problem } from './protocol.js';
import { UNAVAILABLE, errorOf, failureOf, isSuspect, unreachable } from './remote-error.js';
import { fromTypedJson } from './typed-json.js';

/** For the first bytes, and beyond the time at which a heartbeat is due. */
const SILENCE_MS = 5000;

export interface StreamListener {
  data(text: string): void;
  /** Events may have been missed. */
  resync(): void;
}

/**
 * Reads server-sent events from one node after the other, until the signal aborts.
 * @throws RemoteError that another node would give too
 */
export async function follow(
  nodes: Nodes,
  path: string,
  body: string | undefined,
  listener: StreamListener,
  signal: AbortSignal,
): Promise<void> {
  for (let failures = 0, wasOpen = false, suspect = false; !signal.aborted;) {
    const url = nodes.current;
    const connection = new AbortController();
    const abort = (): void => connection.abort();
    let timer = setTimeout(abort, SILENCE_MS);
    signal.addEventListener('abort', abort);
    try {
      const response = await nodes.request(
        url + path,
        body,
        { accept: `${EVENT_STREAM}, ${TYPED_JSON}`, ...(suspect && { [SUSPECT_HEADER]: '1' }) },
        connection.signal,
      );
      if (!response.ok) throw await failureOf(response);
      if (wasOpen) listener.resync();
      wasOpen = true;
      for await (const block of blocksOf(response)) {
        const [, kind, text] = /^(?:event: (\w+)\n)?data: ([^]*)$/.exec(block) ?? [];
        if (block.startsWith(': heartbeat ')) {
          clearTimeout(timer);
          timer = setTimeout(abort, Number(block.slice(12)) + SILENCE_MS);
        } else if (kind === 'error') throw errorOf(fromTypedJson(text!) as Problem);
        else if (kind === 'resync') listener.resync();
        else if (text !== undefined) listener.data(text);
      }
    } catch (thrown) {
      const error = unreachable(url, thrown);
      if (error.code !== UNAVAILABLE) throw error;
      suspect = !wasOpen && (suspect || isSuspect(error));
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
      abort();
    }
    if (!signal.aborted) await nodes.failOver(url, ++failures);
  }
}

async function* blocksOf({ body }: Response): AsyncGenerator<string, void> {
  const reader = (body as ReadableStream<Uint8Array>).getReader();
  const decoder = new TextDecoder();
  for (let rest = ''; ;) {
    const { done, value } = await reader.read();
    if (done) return;
    const blocks = (rest + decoder.decode(value, { stream: true })).split('\n\n');
    rest = blocks.pop()!;
    yield* blocks;
  }
}
