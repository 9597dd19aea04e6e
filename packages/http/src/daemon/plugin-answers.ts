/* The side of a plugin's `Authenticator` that runs in the ring's thread. */
import type { GuardedAuthenticator } from '@coterie/sdk/host';
import { toTypedJson } from '@coterie/sdk/portable';
import type { Answer, Question } from './settings.js';

/** After so long, the function is not called again until the event loop has turned, and the ring has had its turn. */
const SLICE_MS = 1;

/** Calls the plugin's function for the questions of one server thread. */
export class PluginAnswers {
  private readonly questions: Question[] = [];

  constructor(
    private readonly authenticator: GuardedAuthenticator,
    private readonly send: (answer: Answer) => void,
  ) {}

  ask(question: Question): void {
    if (this.questions.push(question) === 1) setImmediate(() => this.answerSome());
  }

  private answerSome(): void {
    const end = performance.now() + SLICE_MS;
    do void this.answerTo(this.questions.shift()!).then(this.send);
    while (this.questions.length > 0 && performance.now() < end);
    if (this.questions.length > 0) setImmediate(() => this.answerSome());
  }

  /** Never rejects, whatever the function returns or throws. */
  private async answerTo({ id, request }: Question): Promise<Answer> {
    let user: unknown;
    try {
      user = this.authenticator.authenticate(request);
      // A result that is already there is copied at once, because the next call may change the same object.
      if (typeof (user as PromiseLike<unknown> | undefined)?.then === 'function') user = await user;
    } catch (error) {
      return { id, error: fieldsOf(error) };
    }
    try {
      return { id, user: toTypedJson(user && typeof user === 'object' ? claimsOf(user) : user) };
    } catch (error) {
      return { id, invalid: fieldsOf(error).message };
    }
  }
}

/** The identity itself may be an instance of a class. @throws TypeError if its copy would lack a getter, such as `isBanned` */
function claimsOf(user: object): object {
  for (let type: unknown = user; (type = Object.getPrototypeOf(type)) !== null;)
    for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(type)))
      if (get !== undefined && name !== '__proto__')
        throw new TypeError(`the identity would lose its getter ${name}: return a plain object`);
  return { ...user };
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
