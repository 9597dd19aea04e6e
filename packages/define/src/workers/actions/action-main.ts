/** A process that runs the actions of one engine for its node. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { readSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { ChildOwner } from '@coterie/contract';
import { codeOrigin, refuseExit } from '@coterie/contract/host';
import { endWithParent, killGroup } from '../child.js';
import { importVersion } from '../../definition/source.js';
import { SystemHost } from '../../client/system-host.js';
import type { EngineSource, Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { describe } from '../../handlers/invocation.js';
import type { ActionFunction } from '../../definition/action.js';
import { runHere, type Abort, type Ended } from './attempt.js';
import { AttemptClocks } from './attempt-clocks.js';
import { ActionContexts } from './context.js';
import { FrameParser, frameOf } from './frames.js';
import { ChildLinks } from './links.js';
import {
  LATEST_FD,
  MESSAGES_FD,
  OPERATIONS_FD,
  type AttemptOperation,
  type FromChild,
  type StartMessage,
  type ToChild,
} from './protocol.js';
import { cannotPass } from '../services/packed.js';
import { type Dependent, ProcessServices } from '../services/process-services.js';
import { RemoteObjects, type Operation, type Outcome, type ServiceUser } from '../services/remote-objects.js';
import { isClaimedByOwner } from '../services/remote-owner.js';

interface User extends ServiceUser {
  readonly attempt: number | undefined;
}

let socket: Socket;
let dependent: Dependent | undefined;
const exit = (): void => killGroup(process);
const send = (message: FromChild): void => void socket.write(frameOf(message));
const late = (error: unknown, action?: string): void =>
  send({ kind: 'strayError', error: explain(error), action });

const outcomes = new FrameParser<Outcome>();
const users = new AsyncLocalStorage<User>();

function userOf(attempt: number | undefined, enter: User['run'] = (work) => work()): User {
  const user: User = {
    attempt,
    run: (work) => users.run(user, () => enter(work)),
    warn: (loss) => send({ kind: 'loss', attempt, loss }),
  };
  return user;
}

function frameOfOperation(operation: Operation): Buffer {
  try {
    return frameOf({ ...operation, attempt: users.getStore()?.attempt } satisfies AttemptOperation);
  } catch (error) {
    throw cannotPass(`an argument (${explain(error)})`);
  }
}

function block(operation: Operation): Outcome {
  const frame = frameOfOperation(operation);
  for (let at = 0; at < frame.length;) at += writeSync(OPERATIONS_FD, frame, at);
  for (;;) {
    const chunk = Buffer.allocUnsafe(4000);
    const length = readSync(OPERATIONS_FD, chunk);
    if (length === 0) exit();
    const [outcome] = [...outcomes.take(chunk.subarray(0, length))];
    if (outcome !== undefined) return outcome;
  }
}

function uncaught(error: unknown): void {
  if (dependent?.providers.size && error instanceof Error && !isClaimedByOwner()) {
    const { name = 'Error', message } = describe(error);
    send({ kind: 'uncaught', name, message, stack: String(error.stack) });
  }
  (codeOrigin.getStore()?.claimant ?? late)(error);
}

function serve({ actions, spec }: Version, clocks: AttemptClocks): void {
  const user = (): User => users.getStore() ?? userOf(undefined);
  const objects = new RemoteObjects({ send, block, user, strayError: late });
  const links = new ChildLinks(send);
  const hostOf = (service: number): SystemHost =>
    new SystemHost((listener) => links.connect(service, listener));
  const services = new ProcessServices(hostOf, (owner, where, work) =>
    userOf(undefined, (code) => owner.run(where, code)).run(work),
  );
  const running = new Map<number, Abort>();
  let contexts: ActionContexts;

  const actionOf = ({ attempt, order, injected, owner: packed }: StartMessage): ActionFunction => {
    const { run } = actions.get(order.name)!;
    if (spec.inject === undefined) return run;
    const owner = dependent && services.ownerFor(dependent, objects.unpack(packed) as ChildOwner);
    const ofNode = new Map(
      Array.from(injected, ([key, value]) => [
        key,
        Array.isArray(value) ? value.map((each) => objects.unpack(each)) : objects.unpack(value),
      ]),
    );
    const tokens = Object.entries(spec.inject);
    return async (context: { signal: AbortSignal }, ...args) => {
      if (dependent !== undefined) await services.startFor(dependent);
      context.signal.throwIfAborted();
      const all = tokens.map(
        ([key, token]) => [key, ofNode.has(key) ? ofNode.get(key) : owner!.get(token)] as const,
      );
      return userOf(attempt).run(() => run({ ...Object.fromEntries(all), ...context } as never, ...args));
    };
  };

  const receive = (message: ToChild): void => {
    switch (message.kind) {
      case 'begin':
        dependent = objects.unpack(message.dependent) as Dependent | undefined;
        contexts = new ActionContexts(message.engine, hostOf);
        return;
      case 'start': {
        const { attempt, order } = message;
        const ended: Ended = (failure) => {
          running.delete(attempt);
          clocks.stop(attempt);
          send({ kind: 'ended', attempt, failure });
        };
        const timedOut = (): void => send({ kind: 'timedOut', attempt });
        const begin = (): Abort => runHere(contexts, actionOf(message), order, ended, late);
        running.set(attempt, clocks.start(attempt, order.timeout, timedOut, begin));
        if (!order.isShort) setImmediate(send, { kind: 'started', attempt });
        return;
      }
      case 'stop':
        return void services.stop().finally(() => send({ kind: 'stopped' }));
      case 'abort':
        return running.get(message.attempt)?.(message.reason);
      case 'ping':
        return send({ kind: 'pong' });
      default:
        return 'link' in message ? links.receive(message) : objects.receive(message);
    }
  };
  const frames = new FrameParser<ToChild>();
  socket.on('data', (chunk: Buffer) => {
    for (const message of [...frames.take(chunk)]) codeOrigin.run({}, receive, message);
  });
}

export async function main(source: EngineSource): Promise<void> {
  const clocks = new AttemptClocks();
  endWithParent({ word: clocks.latest, fd: LATEST_FD });
  // `process.exit` in one action would also end the attempts that run beside it.
  refuseExit();
  socket = new Socket({ fd: MESSAGES_FD });
  socket.on('error', () => exit()).on('close', () => exit());
  // A supervisor may signal every process of the service, and the node then lets running attempts finish.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, uncaught);

  const found = await importVersion(source).catch(
    (error: unknown) => `importing its module failed: ${explain(error)}`,
  );
  if (typeof found === 'object') serve(found, clocks);
  else send({ kind: 'unusable', reason: found ?? 'importing its module does not define it' });
}
