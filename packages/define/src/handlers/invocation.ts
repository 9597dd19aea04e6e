import { inspect, types } from 'node:util';
import { attempt, CoterieError } from '@coterie/contract';
import { abortAttempt, cancelTimer, setActionId } from '../storage/action-rows.js';
import { InvalidCallError, LimitError } from '../wire/limit-error.js';
import type { WriteSet } from '../storage/write-set.js';
import { addTimer } from '../storage/timer-queue.js';
import { MAX_GIVE_UP_BYTES } from '../definition/action.js';
import { filterOf } from '../definition/exposure.js';
import type { GuardedCall } from '../definition/spec.js';
import { isIdentity, type Identity } from '../definition/identity.js';
import { EndUser } from './end-user.js';
import { readValue, writeValue } from '../wire/values.js';
import type { Handler, Version } from '../definition/version.js';
import {
  decodeCommand,
  failure,
  hasIdentity,
  identityIn,
  LISTEN,
  success,
  withoutIdentity,
  type Failure,
} from '../wire/index.js';

/* How a line becomes a call of a handler, and its result an answer. */

const MAX_ERROR_DATA_CHARS = 10_000;

export type Emitted = readonly [name: string, line: string];

/** What handlers get from their node. */
export interface HandlerEnvironment {
  injected(version: Version): object;
  /** Returns an id for an action. */
  randomId(): string;
  /**
   * Reports that a handler has thrown.
   * @param answered whether a caller gets the error
   */
  threw(where: string, error: unknown, answered: boolean): void;
}

/** The handler of `LISTEN`, which leaves everything to the guard. */
const NO_HANDLER: Handler = {
  run: () => undefined,
  check: undefined,
  checkResult: undefined,
  internal: false,
};

/** Wraps what a guard has thrown on purpose. */
export class GuardRefusal extends Error {
  constructor(cause: unknown) {
    super(`the guard has refused the call: ${describe(cause).message}`, { cause });
  }
}

export interface Invocation {
  readonly kind: GuardedCall['kind'];
  readonly name: string;
  readonly handler: Handler;
  readonly args: unknown[];
  /** Undefined unless the call is for an end user. */
  readonly user: EndUser | undefined;
}

/**
 * `lossless` also refuses an argument of which its schema would drop a field. `replica` is for a call in the journal
 * of a `state`.
 */
export type Validation = 'none' | 'schema' | 'lossless' | 'replica';

/**
 * Finds the handler and the arguments of a call. Returns the failure answer instead if the call is invalid.
 * @param parsed the value of the line, if the caller has read it already
 */
export function resolve(
  line: string,
  version: Version,
  kind: 'command' | 'query' | 'timer' | 'command of an action',
  validation: Validation,
  parsed?: unknown,
): Invocation | string {
  let name: string, args: unknown[];
  const auth = authOf(line);
  if (auth === undefined && hasIdentity(line)) return invalid('the identity cannot be read');
  try {
    [name, ...args] = (parsed ?? readValue(withoutIdentity(line))) as [string, ...unknown[]];
  } catch {
    return invalid('the call cannot be read, or is beyond the limits');
  }
  const title = (): string => `${version.spec.name}.${typeof name === 'string' ? name : '?'}`;
  if (auth !== undefined && kind === 'query' && name === LISTEN && !version.queries.has(name)) {
    const [event] = args;
    return typeof event === 'string' && filterOf(version.exposed, event) !== undefined
      ? { kind: 'event', name: event, handler: NO_HANDLER, args: [], user: new EndUser(auth) }
      : forbidden(`this event of ${version.spec.name} is not exposed to users`);
  }
  if (auth !== undefined && version.exposed?.calls.includes(name) !== true)
    return forbidden(`${title()} is not exposed to users`);
  try {
    const handler = (kind === 'query' ? version.queries : version.commands).get(name);
    if (handler === undefined)
      throw new TypeError(`the code of this node has no such ${kind === 'query' ? kind : 'command'}`);
    if (handler.internal && kind === 'command') throw new TypeError('the command is internal');
    if (auth !== undefined && handler.check === undefined && args.length > 0)
      throw new TypeError('end users cannot pass arguments, because "schemas" has no entry for this call');
    const purpose = validation === 'replica' ? validation : auth && 'user';
    if (validation !== 'none' && handler.check !== undefined)
      args = handler.check(args, validation === 'lossless', purpose);
    return {
      kind: kind === 'query' ? kind : 'command',
      name,
      handler,
      args,
      user: auth && new EndUser(auth),
    };
  } catch (error) {
    return invalid(`${title()}: ${describe(error).message}`);
  }
}

/**
 * Returns undefined if the line has no identity, or a malformed one. Nothing that affects the result of a query may use
 * this function: see {@link EndUser}.
 */
export function authOf(line: string): Identity | undefined {
  const text = identityIn(line);
  const auth = text === undefined ? undefined : attempt(() => readValue(text));
  return isIdentity(auth) ? auth : undefined;
}

/** The name of the command or query in a line, which may have an identity and an idempotency key. */
export function nameOf(line: string): string {
  return readCall(line).method;
}

/** The name and the unvalidated arguments in such a line. The name of an unreadable call is `?`. */
export function readCall(line: string): { method: string; args: unknown[] } {
  const call = attempt(() => {
    // As in `resolve`, so that call hooks see exactly the call that would run.
    const [name, ...args] = readValue(withoutIdentity(decodeCommand(line).call)) as unknown[];
    return { method: String(name), args };
  });
  return call ?? { method: '?', args: [] };
}

/** @throws what the handler throws */
export function invoke({ handler, args }: Invocation, context: object): unknown {
  return synchronous(handler.run(context, ...args));
}

/** @throws TypeError for a promise */
export function synchronous(result: unknown): unknown {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new TypeError('a handler must not return a promise');
}

/** Where the timers and events of the running command go. */
export interface Effects {
  readonly now: number;
  readonly writes: WriteSet;
  readonly events: Emitted[];
}

/** `after`, `cancel` and `emit` of a context. @param running throws unless a command runs */
export function effectsContext(
  version: Version,
  environment: HandlerEnvironment,
  running: () => Effects,
): object {
  return {
    // `timers.forEach(cancel)` passes an index as the second argument.
    cancel: (timer: number, options?: { readonly abort?: unknown } | number) => {
      const { writes } = running();
      const { abort = false, ...unknown } = typeof options === 'object' ? { ...options } : {};
      if (typeof options === 'boolean' || typeof abort !== 'boolean' || Object.keys(unknown).length > 0)
        throw new TypeError('cancel: the options must be { abort: true } or { abort: false }');
      if (abort && typeof timer !== 'number')
        throw new TypeError('cancel: the timer must be the number that "after" has returned');
      const wasScheduled = cancelTimer(writes, timer);
      return (abort && abortAttempt(writes, timer)) || wasScheduled;
    },
    after: (milliseconds: number, ...call: [string, ...unknown[]]) => {
      const { writes, now } = running();
      if (!Number.isFinite(milliseconds))
        throw new RangeError(
          `after: the delay must be a number of milliseconds, not ${inspect(milliseconds)}`,
        );
      return schedule(version, environment, writes, now + Math.max(0, milliseconds), call);
    },
    emit: (name: string, payload: unknown) => {
      const { events } = running();
      if (!Object.hasOwn(version.spec.events ?? {}, name))
        throw new TypeError(`emit: "events" lacks ${name}`);
      events.push([name, writeValue([name, payload])]);
    },
  };
}

/** Sets a timer for a command or an action, and returns its number. */
export function schedule(
  { commands, actions }: Version,
  environment: HandlerEnvironment,
  writes: WriteSet,
  due: number,
  call: readonly [string, ...unknown[]],
): number {
  const [name] = call;
  if (!commands.has(name) && !actions.has(name))
    throw new TypeError(`after: there is no command or action ${String(name)}`);
  const line = writeValue(call);
  if (actions.get(name)?.onGiveUp !== undefined && Buffer.byteLength(line) > MAX_GIVE_UP_BYTES)
    throw new LimitError(
      'TOO_LARGE',
      `after: with "onGiveUp", the arguments of ${name} may take at most ${MAX_GIVE_UP_BYTES} bytes`,
    );
  const timer = addTimer(writes, due, name, line);
  if (actions.has(name)) setActionId(writes, timer, environment.randomId());
  return timer;
}

/** The answer for a result. @throws Error unless the result is plain data within the limits */
export function succeeded(result: unknown): string {
  return success(writeValue(result));
}

export function invalid(message: string): string {
  return failure({ kind: 'INVALID', message });
}

export function forbidden(message: string): string {
  return failure({ kind: 'FORBIDDEN', message, rolledBack: true });
}

/** The answer for what a handler has thrown. */
export function failed(error: unknown, rolledBack: boolean): string {
  const thrown = error instanceof GuardRefusal ? error.cause : error;
  const data = attempt(() => dataOf(thrown));
  return failure({
    kind: kindOf(error),
    ...describe(thrown),
    ...(data && { data }),
    ...(rolledBack && { rolledBack }),
  });
}

function kindOf(error: unknown): Failure['kind'] {
  if (error instanceof LimitError) return error.kind;
  if (error instanceof GuardRefusal) return 'FORBIDDEN';
  return error instanceof InvalidCallError ? 'INVALID' : 'FAILED';
}

export function unusable(message: string): CoterieError {
  return new CoterieError('COTERIE_E_STATE_UNUSABLE', message);
}

/** JavaScript can throw anything, even values that cannot be converted to a string. */
export function describe(error: unknown): Pick<Failure, 'message' | 'name' | 'code'> {
  try {
    // Under Jest, a handler's errors are of another realm.
    if (!(error instanceof Error || types.isNativeError(error))) return { message: String(error) };
    const { code } = error as { code?: unknown };
    return {
      message: String(error.message),
      name: String(error.name).slice(0, 200),
      ...(typeof code === 'string' && { code: code.slice(0, 200) }),
    };
  } catch {
    return { message: 'an error without a message' };
  }
}

/** The enumerable fields of an error that are plain data and fit. Some libraries put them on the prototype. */
function dataOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null) return undefined;
  const data: Record<string, unknown> = {};
  let charsLeft = MAX_ERROR_DATA_CHARS;
  for (const key in error) {
    const value: unknown = Reflect.get(error, key);
    const size = attempt(() => writeValue({ [key]: value }).length) ?? Infinity;
    if (size > charsLeft || key === 'stack') continue;
    charsLeft -= size;
    data[key] = value;
  }
  return charsLeft < MAX_ERROR_DATA_CHARS ? writeValue(data) : undefined;
}
