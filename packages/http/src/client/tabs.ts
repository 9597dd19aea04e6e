import type { StreamAddress } from './attachment.js';
import { onAbort } from './portable.js';
import { SILENCE_MS, type ServerEvent } from './server-events.js';

/** The part of the Web Locks API that is needed here. */
interface Locks {
  request(
    name: string,
    options: { signal?: AbortSignal; steal?: boolean },
    hold: () => unknown,
  ): Promise<unknown>;
}

type Note =
  /** From a tab that has come. */
  | { readonly kind: 'hello' }
  | { readonly kind: 'opened'; readonly address: StreamAddress }
  | { readonly kind: 'event'; readonly event: ServerEvent };

/** What a client does with a stream, whoever has opened it. */
export interface StreamReader {
  opened(address: StreamAddress): void;
  receive(event: ServerEvent): void;
}

export interface Tab extends StreamReader {
  readonly client: string;
  /** Opens the stream and reads it, as its only reader would. It also passes all to `others`. */
  lead(others: StreamReader): void;
  /** The page of this other client is gone. */
  evict(client: string): void;
}

/** A leader that is silent for so long is frozen. */
const TAKEOVER_MS = 3 * SILENCE_MS;

/** Undefined outside of pages, and on those without a secure context. */
export function pageLocks(): Locks | undefined {
  const { document, navigator } = globalThis as { document?: unknown; navigator?: { locks?: Locks } };
  return document === undefined ? undefined : navigator?.locks;
}

/**
 * All tabs of a browser share six HTTP/1.1 connections to a host, so they share one stream. The tab that holds a lock
 * opens it, and broadcasts its events. Each tab subscribes with its own credential.
 * @param session this aborts it when the stream has been replaced
 */
export function shareStream(locks: Locks, name: string, tab: Tab, session: AbortController): void {
  const { signal } = session;
  const channel = new BroadcastChannel(name);
  const tell = (note: Note): void => void (signal.aborted || channel.postMessage(note));
  const ended = new Promise<void>((resolve) => onAbort(signal, resolve));
  const followers = new Set([tab.client]);
  let role: 'waiting' | 'following' | 'leading' = 'waiting';
  let address: StreamAddress | undefined;
  let watchdog: ReturnType<typeof setTimeout> | undefined;

  const lead = (): Promise<void> => {
    clearTimeout(watchdog);
    // The stream that it has followed is gone.
    if (role === 'following') session.abort(null);
    if (role === 'waiting' && !signal.aborted) {
      role = 'leading';
      tab.lead({
        opened: (opened) => tell({ kind: 'opened', address: (address = opened) }),
        receive(event) {
          tell({ kind: 'event', event });
          const [client = ''] = event.id.split('.');
          if (client === '' || followers.has(client)) return;
          followers.add(client);
          const gone = (): void => void (followers.delete(client), tab.evict(client));
          locks.request(`${name} ${client}`, { signal }, gone).catch(() => undefined);
        },
      });
    }
    return ended;
  };
  // The request fails when another tab steals the lock, or the browser denies locks to this page.
  const lost = (error: unknown): void =>
    (error as Error | null)?.name === 'SecurityError' ? void lead() : session.abort(null);
  const watch = (milliseconds: number): void => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => void locks.request(name, { steal: true }, lead).catch(lost), milliseconds);
  };

  channel.onmessage = (message) => {
    const note = (message as { data: Note }).data;
    if (role === 'leading') {
      if (note.kind === 'hello' && address !== undefined) tell({ kind: 'opened', address });
    } else if (note.kind === 'event') {
      if (note.event.kind === 'heartbeat') watch(Number(note.event.data) + TAKEOVER_MS);
      tab.receive(note.event);
    } else if (note.kind === 'opened' && role === 'waiting') {
      role = 'following';
      tab.opened((address = note.address));
    } else if (note.kind === 'opened' && note.address.id !== address!.id) session.abort(null);
  };
  void ended.then(() => (clearTimeout(watchdog), channel.close()));
  watch(TAKEOVER_MS);
  // This lock tells the leader when the page is gone, so the client holds it before it subscribes.
  locks
    .request(`${name} ${tab.client}`, { signal }, () => {
      locks.request(name, { signal }, lead).catch(lost);
      tell({ kind: 'hello' });
      return ended;
    })
    .catch(lost);
}
