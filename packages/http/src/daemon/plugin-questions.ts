/* The server thread's side of a plugin's `Authenticator`. */
import type { IncomingMessage } from 'node:http';
import { fromTypedJson } from '@coterie/sdk/portable';
import { InvalidIdentity, type Authenticated } from '../access/authenticator.js';
import { CALL_TIMEOUT_MS, PLUGIN_WINDOW } from '../limits.js';
import type { Answer, Question } from './settings.js';

interface Asker {
  readonly request: IncomingMessage;
  readonly settle: (answer: Answer | undefined) => void;
}

/** Keeps a flood of requests in this thread, so that the ring's thread has only a few at a time. */
export class PluginQuestions {
  /** In the order of their arrival. */
  private readonly waiting = new Set<Asker>();
  private readonly asked = new Map<number, (answer: Answer | undefined) => void>();
  private lastId = 0;

  constructor(private readonly send: (question: Question) => void) {}

  async authenticate(request: IncomingMessage): Promise<Authenticated | undefined> {
    let late: NodeJS.Timeout | undefined;
    const answer = await new Promise<Answer | undefined>((settle) => {
      const asker = { request, settle };
      late = setTimeout(() => (this.waiting.delete(asker), settle(undefined)), CALL_TIMEOUT_MS);
      this.waiting.add(asker);
      this.askNext();
    });
    clearTimeout(late);
    if (answer === undefined) throw new Error(`no answer within ${CALL_TIMEOUT_MS} ms`);
    if ('user' in answer) return fromTypedJson(answer.user) as Authenticated | undefined;
    if ('invalid' in answer) throw new InvalidIdentity(answer.invalid);
    throw Object.assign(new Error(), answer.error);
  }

  answered(answer: Answer): void {
    this.asked.get(answer.id)?.(answer);
  }

  private askNext(): void {
    for (const asker of this.waiting) {
      if (this.asked.size === PLUGIN_WINDOW) return;
      this.waiting.delete(asker);
      const id = ++this.lastId;
      const end = (answer: Answer | undefined): void => {
        clearTimeout(givenUp);
        this.asked.delete(id);
        asker.settle(answer);
        this.askNext();
      };
      // The request may time out sooner. If that freed the place, a function that hangs would receive the whole flood.
      const givenUp = setTimeout(end, CALL_TIMEOUT_MS, undefined);
      this.asked.set(id, end);
      const { method, url, headers } = asker.request;
      this.send({ kind: 'question', id, request: { method, url, headers } });
    }
  }
}
