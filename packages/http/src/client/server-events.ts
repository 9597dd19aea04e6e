import type { Nodes } from './nodes.js';
import { fromTypedJson, withController } from './portable.js';
import { EVENT_STREAM, TYPED_JSON, type Problem } from './protocol.js';
import { errorOf, unreachable, type RemoteError } from './remote-error.js';

/** For the first bytes, and beyond the time at which a heartbeat is due. */
export const SILENCE_MS = 5000;

/** A server-sent event. A heartbeat has the milliseconds until the next one as its data. */
export interface ServerEvent {
  /** Empty for a result or a payload. */
  readonly kind: string;
  /** Empty unless it is for one subscription of a shared stream. */
  readonly id: string;
  readonly data: string;
}

export interface StreamRequest {
  readonly url: string;
  readonly path: string;
  readonly body: string | undefined;
  readonly headers?: Record<string, string>;
}

/** Reads one stream until it ends or falls silent. @throws RemoteError with the reason, in any case */
export function readEvents(
  nodes: Nodes,
  { url, path, body, headers }: StreamRequest,
  receive: (event: ServerEvent) => void,
  signal: AbortSignal,
): Promise<never> {
  return withController(signal, async (controller) => {
    const abort = (): void => controller.abort(new Error('the stream is silent'));
    let timer = setTimeout(abort, SILENCE_MS);
    try {
      const all = { ...headers, accept: `${EVENT_STREAM}, ${TYPED_JSON}` };
      for await (const block of blocksOf(await nodes.request(url, path, body, all, controller.signal))) {
        const event = eventOf(block);
        if (event === undefined || controller.signal.aborted) continue;
        if (event.kind === 'error' && event.id === '') throw errorIn(event);
        if (event.kind === 'heartbeat') {
          clearTimeout(timer);
          timer = setTimeout(abort, Number(event.data) + SILENCE_MS);
        }
        receive(event);
      }
      throw new Error('the stream has ended');
    } catch (error) {
      throw unreachable(url, error);
    } finally {
      clearTimeout(timer);
    }
  });
}

export function errorIn({ data }: ServerEvent): RemoteError {
  return errorOf(fromTypedJson(data) as Problem);
}

function eventOf(block: string): ServerEvent | undefined {
  if (block.startsWith(': heartbeat ')) return { kind: 'heartbeat', id: '', data: block.slice(12) };
  const [, kind = '', id = '', data] = /^(?:event: (\w+)\n)?(?:id: (.*)\n)?data: ([^]*)$/.exec(block) ?? [];
  return data === undefined ? undefined : { kind, id, data };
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
