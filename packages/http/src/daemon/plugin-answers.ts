/* The side of a plugin's `Authenticator` that runs in the ring's thread. */
import type { GuardedAuthenticator } from '@coterie/sdk/host';
import { toTypedJson } from '@coterie/sdk/portable';
import { claimsOf } from '../access/claims.js';
import { PLUGIN_WINDOW } from '../limits.js';
import type { Answer, Question } from './settings.js';

/** After so long, the function is not called again until the event loop has turned, and the ring has had its turn. */
const SLICE_MS = 1;
/**
 * An asynchronous function may compute after it has waited. If its calls began together, their computations would follow
 * each other without a pause for the ring. They therefore begin with a gap until a whole window of answers has been quick.
 * The gap costs no throughput, because the window admits no more slow calls than that anyway.
 */
const GAP_MS = 2;
const SLOW_ANSWER_MS = GAP_MS * PLUGIN_WINDOW;

/** Calls the plugin's function for the questions of one server thread. */
export class PluginAnswers {
  private readonly questions: Question[] = [];
  private isScheduled = false;
  /** The number of promises that the function has yet to settle, and of those that it has last settled quickly in a row. */
  private unsettled = 0;
  private quickAnswers = 0;

  constructor(
    private readonly authenticator: GuardedAuthenticator,
    private readonly send: (answer: Answer) => void,
  ) {}

  ask(question: Question): void {
    this.questions.push(question);
    if (!this.isScheduled) setImmediate(() => this.answerSome());
    this.isScheduled = true;
  }

  private answerSome(): void {
    const end = performance.now() + SLICE_MS;
    while (this.questions.length > 0) {
      void this.answerTo(this.questions.shift()!).then(this.send);
      if (this.unsettled > 0 && this.quickAnswers < PLUGIN_WINDOW)
        return void setTimeout(() => this.answerSome(), GAP_MS);
      if (performance.now() >= end) return void setImmediate(() => this.answerSome());
    }
    this.isScheduled = false;
  }

  private async settled(promise: unknown): Promise<unknown> {
    const began = performance.now();
    this.unsettled++;
    try {
      return await promise;
    } finally {
      this.unsettled--;
      this.quickAnswers = performance.now() - began < SLOW_ANSWER_MS ? this.quickAnswers + 1 : 0;
    }
  }

  /** Never rejects, whatever the function returns or throws. */
  private async answerTo({ id, request }: Question): Promise<Answer> {
    let user: unknown;
    try {
      user = this.authenticator.authenticate(request);
      // A result that is already there is copied at once, because the next call may change the same object.
      if (typeof (user as PromiseLike<unknown> | undefined)?.then === 'function')
        user = await this.settled(user);
    } catch (error) {
      return { id, error: fieldsOf(error) };
    }
    try {
      return { id, user: toTypedJson(claimsOf(user)) };
    } catch (error) {
      return { id, invalid: fieldsOf(error).message };
    }
  }
}

/** Anything can be thrown, also an object that has no string form. */
function fieldsOf(error: unknown): Extract<Answer, { error: unknown }>['error'] {
  try {
    const { name = 'Error', message = error, statusCode } = Object(error) as Record<string, unknown>;
    return { name: String(name), message: String(message), ...(statusCode === 401 && { statusCode }) };
  } catch {
    return { name: 'Error', message: 'a value without text was thrown' };
  }
}
