import type { Nodes } from './nodes.js';
import { fromTypedJson, withController } from './portable.js';
import { EVENT_STREAM, TYPED_JSON, type Problem } from './protocol.js';
import { errorOf, unreachable, type RemoteError } from './remote-error.js';
import type { UserBinding } from './user-binding.js';

/** How long the first bytes may take, and how late a heartbeat may be. */
export const SILENCE_MS = 5000;
/** A request gets time for its body at 10 kB a second. */
export const UPLOAD_CHARS_PER_MS = 10;
/** Above any result, even with its types and escapes. */
const MAX_EVENT_CHARS = 32 * 1024 * 1024;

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
  readonly body: string;
  readonly binding: UserBinding;
}

/** Reads one stream until it ends or falls silent. @throws RemoteError with the reason, in any case */
export function readEvents(
  nodes: Nodes,
  { url, path, body, binding }: StreamRequest,
  receive: (event: ServerEvent) => void,
  signal: AbortSignal,
): Promise<never> {
  return withController(signal, async (controller) => {
    const abort = (): void => controller.abort(new Error('the stream is silent'));
    let timer = setTimeout(abort, SILENCE_MS + body.length / UPLOAD_CHARS_PER_MS);
    let heartbeat: ServerEvent = { kind: 'heartbeat', id: '', data: '0' };
    let heartbeatAt = performance.now();
    try {
      const headers = { accept: `${EVENT_STREAM}, ${TYPED_JSON}` };
      const parser = new EventParser();
      for await (const text of textsOf(
        await nodes.request(url, path, body, headers, binding, controller.signal),
      )) {
        const events = parser.take(text);
        // Heartbeats queue behind a long result. Other tabs need one meanwhile, or they take this one for frozen.
        if (performance.now() > heartbeatAt + SILENCE_MS) events.push(heartbeat);
        for (const event of events) {
          if (controller.signal.aborted) break;
          if (event.kind === 'error' && event.id === '') throw errorIn(event);
          if (event.kind === 'heartbeat') [heartbeat, heartbeatAt] = [event, performance.now()];
          receive(event);
        }
        clearTimeout(timer);
        timer = setTimeout(abort, Number(heartbeat.data) + SILENCE_MS);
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

/** Splits a stream into its events, in linear time however it is cut. */
export class EventParser {
  private rest = '';
  private endsLine = false;

  /** @throws RangeError for an event that does not end */
  take(text: string): ServerEvent[] {
    if (text === '') return [];
    const hasEnd = text.includes('\n\n') || (this.endsLine && text[0] === '\n');
    this.endsLine = text.endsWith('\n');
    this.rest += text;
    if (this.rest.length > MAX_EVENT_CHARS) throw new RangeError('an event of the stream does not end');
    if (!hasEnd) return [];
    const blocks = this.rest.split('\n\n');
    this.rest = blocks.pop()!;
    return blocks.flatMap((block) => eventOf(block) ?? []);
  }
}

function eventOf(block: string): ServerEvent | undefined {
  const [, milliseconds] = /^: heartbeat (\d{1,7})$/.exec(block) ?? [];
  if (milliseconds !== undefined) return { kind: 'heartbeat', id: '', data: milliseconds };
  const [, kind = '', id = '', data] = /^(?:event: (\w+)\n)?(?:id: (.*)\n)?data: ([^]*)$/.exec(block) ?? [];
  return data === undefined || kind === 'heartbeat' ? undefined : { kind, id, data };
}

/** The body of a response, as it arrives. A `fetch` of the caller's may have no streams. */
export async function* textsOf(response: Response): AsyncGenerator<string, void> {
  const reader = (response.body as ReadableStream<Uint8Array> | null)?.getReader?.();
  if (reader === undefined) return yield await response.text();
  const decoder = new TextDecoder();
  for (let step; !(step = await reader.read()).done;) yield decoder.decode(step.value, { stream: true });
}
