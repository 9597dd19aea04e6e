import { EventEmitter, once } from 'node:events';
import type { Debugger } from 'node:inspector';
import { Session } from 'node:inspector/promises';

export type Frame = Debugger.CallFrame & { readonly canBeRestarted?: boolean };

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
}

/** An in-process inspector session with another thread. It opens no port. */
export class DebugSession {
  private readonly session = new Session();
  private readonly events = new EventEmitter();
  /** The session with the worker, which the main thread relays. Undefined: the main thread is the target. */
  private sessionId: string | undefined;
  private lastId = 0;

  /** @param threadId 0 for the main thread */
  async open(threadId: number): Promise<void> {
    const { session, events } = this;
    session.connectToMainThread();
    if (threadId === 0) session.on('Debugger.paused', ({ params }) => events.emit('Debugger.paused', params));
    else await this.attach(threadId);
    await this.post('Debugger.enable');
  }

  /** Resumes the thread, too. */
  close(): void {
    this.session.disconnect();
  }

  async post(method: string, params?: object): Promise<unknown> {
    const { session, sessionId } = this;
    if (sessionId === undefined) return session.post(method, params);
    const id = ++this.lastId;
    const answered = once(this.events, `${id}`);
    await session.post('NodeWorker.sendMessageToWorker', {
      sessionId,
      message: JSON.stringify({ id, method, params }),
    });
    return (await answered)[0];
  }

  /** Sends a command after which the thread pauses, and returns its stack. Undefined: it has not paused in time. */
  async pauseBy(method: string, timeout: number, params?: object): Promise<readonly Frame[] | undefined> {
    const paused = once(this.events, 'Debugger.paused', { signal: AbortSignal.timeout(timeout) }).then(
      ([{ callFrames }]) => callFrames as Frame[],
      () => undefined,
    );
    // A step is refused if the thread is running, and a pause if it is not: the timeout tells.
    this.post(method, params).catch(() => undefined);
    return paused;
  }

  private async attach(threadId: number): Promise<void> {
    const { session, events } = this;
    session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
      if (workerInfo.title.startsWith(`[worker ${threadId}]`)) events.emit('attached', sessionId);
    });
    session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
      const { id, method, params: about, result } = JSON.parse(params.message) as Message;
      events.emit(method ?? `${id}`, about ?? result);
    });
    const attached = once(events, 'attached');
    await session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
    [this.sessionId] = (await attached) as [string];
  }
}
