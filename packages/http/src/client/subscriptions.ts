import { Attachment, Unroutable, endsSession } from './attachment.js';
import { backOff, type Nodes } from './nodes.js';
import { onAbort, withController } from './portable.js';
import { NEW_STREAM, STREAMS, UNAVAILABLE, USER_CHANGED } from './protocol.js';
import { RemoteError, isSuspect, isUnauthorised } from './remote-error.js';
import { SILENCE_MS, readEvents, type ServerEvent } from './server-events.js';
import type { Subscription } from './subscription.js';
import { pageLocks, shareStream, type StreamReader } from './tabs.js';
import { UserBinding } from './user-binding.js';

/** The stream outlasts its last subscription by so long: a view that is rendered again subscribes anew at once. */
const LINGER_MS = 100;

/** Keeps all subscriptions of a client on one stream, from one node after the other. */
export class Subscriptions {
  private readonly all = new Set<Subscription>();
  private attachment: Attachment | undefined;
  private binding = new UserBinding();
  /** Aborted when no stream is needed any more. */
  private running: AbortController | undefined;
  private linger: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly nodes: Nodes,
    closing: AbortSignal,
  ) {
    nodes.userChanged = () => this.attachment?.gate.recheck();
    onAbort(closing, () => {
      for (const { inbox } of this.all) inbox.end();
      this.stop();
    });
  }

  add(subscription: Subscription): void {
    this.all.add(subscription);
    this.attachment?.add(subscription);
    clearTimeout(this.linger);
    if (this.running === undefined) void this.run((this.running = new AbortController()).signal);
  }

  remove(subscription: Subscription): void {
    if (!this.all.delete(subscription)) return;
    this.attachment?.remove(subscription);
    if (this.all.size === 0) this.linger = setTimeout(() => this.stop(), LINGER_MS);
  }

  private stop(): void {
    clearTimeout(this.linger);
    this.running?.abort(null);
    this.running = this.attachment = undefined;
    this.binding = new UserBinding();
  }

  private async run(signal: AbortSignal): Promise<void> {
    const { nodes } = this;
    for (let failures = 0, isAlone = false; ;) {
      const url = await nodes.choose(signal);
      if (signal.aborted) return;
      if (this.all.size === 0) return this.stop();
      const began = performance.now();
      const reason: unknown = await withController(signal, (session) => this.attach(url, isAlone, session));
      isAlone = reason instanceof Unroutable;
      if (performance.now() - began > 2 * SILENCE_MS) failures = 0;
      const code = reason instanceof RemoteError ? reason.code : undefined;
      if (code === USER_CHANGED) this.endUser(reason);
      if (code === UNAVAILABLE) await nodes.failOver(url, ++failures, signal);
      else if (failures++ > 0) await backOff(failures - 1, signal);
    }
  }

  /** A subscription without a result so far may be the new user's, and has shown nothing of the former one. */
  private endUser(reason: unknown): void {
    this.binding = new UserBinding();
    for (const { wasAnswered, inbox } of this.all) if (wasAnswered) inbox.end(reason);
  }

  /**
   * Resolves with the reason when the stream is lost.
   * @param isAlone true: it does not use the stream of another tab
   */
  private async attach(url: string, isAlone: boolean, session: AbortController): Promise<unknown> {
    const attachment = (this.attachment = new Attachment(this.nodes, this.all, this.binding, session));
    const lead = (others?: StreamReader): void => void this.read(url, attachment, others, session);
    const locks = isAlone ? undefined : pageLocks();
    if (locks === undefined) lead();
    else
      shareStream(
        locks,
        `coterie streams 1 ${[...this.nodes.urls].sort().join(' ')}`,
        {
          client: attachment.client,
          lead,
          opened: (address) => attachment.attach(address),
          receive: (event) => attachment.receive(event),
          evict: (client) => void attachment.evict(client),
        },
        session,
      );
    await new Promise<void>((resolve) => onAbort(session.signal, resolve));
    if (this.attachment === attachment) this.attachment = undefined;
    const reason: unknown = session.signal.reason;
    if (reason instanceof RemoteError && isSuspect(reason)) attachment.suspectUnanswered();
    return reason;
  }

  /** Opens a stream with the first subscriptions, and aborts the session when it is lost. */
  private async read(
    url: string,
    attachment: Attachment,
    others: StreamReader | undefined,
    session: AbortController,
  ): Promise<void> {
    const { body, added } = attachment.takeChange();
    let isOpen = false;
    const opened = (id: string): void => {
      isOpen = true;
      attachment.attach({ url, id });
      others?.opened({ url, id });
    };
    const receive = (event: ServerEvent): void => {
      if (event.kind === 'open') return opened(JSON.parse(event.data) as string);
      attachment.receive(event);
      others?.receive(event);
    };
    const request = { url, path: `${STREAMS}/${NEW_STREAM}`, body, binding: this.binding };
    const error = await readEvents(this.nodes, request, receive, session.signal).catch(
      (reason: RemoteError) => reason,
    );
    if (session.signal.aborted) return;
    if (endsSession(error)) return session.abort(error);
    // Only an open stream gets another try with a newer credential. Any other refusal is the same on every node.
    if (!(isOpen && isUnauthorised(error))) for (const { inbox } of added) inbox.end(error);
    session.abort(null);
  }
}
