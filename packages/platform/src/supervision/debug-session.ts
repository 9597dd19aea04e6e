import { EventEmitter, once } from 'node:events';
import { Session, type Debugger } from 'node:inspector';

export interface Pause {
  readonly frames: readonly (Debugger.CallFrame & { readonly canBeRestarted?: boolean })[];
  /** False if the thread paused before it took the command, so an earlier one has caused it. */
  readonly commanded: boolean;
}

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
}

/** An in-process inspector session with another thread. It opens no port. */
export class DebugSession {
  private readonly session = new Session();
  /** Has the notifications under their methods, and the answers under the ids of their commands. */
  private readonly events = new EventEmitter();
  /** The session with the worker, which the main thread relays. Undefined if the main thread is the target. */
  private sessionId: string | undefined;
  private lastId = 0;

  /** @param threadId 0 for the main thread */
  async open(threadId: number): Promise<void> {
    const { session, events } = this;
    session.connectToMainThread();
    if (threadId === 0) session.on('Debugger.paused', ({ params }) => events.emit('Debugger.paused', params));
    else await this.attach(threadId);
    await this.call('Debugger.enable');
  }

  /** Resumes the thread, too. */
  async close(): Promise<void> {
    // A worker does not notice the end of the session that relays its own.
    if (this.sessionId !== undefined) await this.call('Debugger.disable');
    this.session.disconnect();
  }

  /** Resolves with undefined if the command is refused. */
  call(method: string, params?: object): Promise<unknown> {
    return new Promise((resolve) => this.post(method, params, resolve));
  }

  /** Sends a command after which the thread pauses. Returns undefined if it has not paused in time. */
  pauseBy(method: string, timeout: number, params?: object): Promise<Pause | undefined> {
    let commanded = false;
    return new Promise((resolve) => {
      this.events.once('Debugger.paused', ({ callFrames }: Debugger.PausedEventDataType) =>
        resolve({ frames: callFrames, commanded }),
      );
      setTimeout(resolve, timeout, undefined);
      this.post(method, params, () => (commanded = true));
    });
  }

  private post(method: string, params: object | undefined, answered: (result: unknown) => void): void {
    const { session, sessionId } = this;
    if (sessionId === undefined) return session.post(method, params, (_, result) => answered(result));
    const id = ++this.lastId;
    this.events.once(`${id}`, answered);
    session.post('NodeWorker.sendMessageToWorker', {
      sessionId,
      message: JSON.stringify({ id, method, params }),
    });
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
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
    [this.sessionId] = (await attached) as [string];
  }
}
