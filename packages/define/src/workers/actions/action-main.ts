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
import { LocalAttempt } from './attempt.js';
import { ActionContexts } from './context.js';
import { FrameParser, FrameWriter } from './frames.js';
import { ChildLinks } from './links.js';
import {
  MESSAGES_FD,
  OPERATIONS_FD,
  frameOfOperation,
  type FromChild,
  type StartMessage,
  type ToChild,
} from './protocol.js';
import { Timeouts } from './timeouts.js';
import { type Dependent, ProcessServices } from '../services/process-services.js';
import { RemoteObjects, type Operation, type Outcome, type ServiceUser } from '../services/remote-objects.js';
import { isClaimedByOwner } from '../services/remote-owner.js';

interface User extends ServiceUser {
  readonly attempt: number | undefined;
}

let socket: Socket;
let dependent: Dependent;
/** Ends this process after its node has gone. The listeners for `exit` run first. */
const exit = (): void => codeOrigin.run({}, () => process.on('exit', () => killGroup(process)).exit());
const writer = new FrameWriter<FromChild>((frame) => socket.write(frame));
const send = (message: FromChild): void => writer.write(message);
const late = (error: unknown, action?: string): void =>
  send({ kind: 'strayError', error: explain(error), action });

const outcomes = new FrameParser<Outcome>();
const users = new AsyncLocalStorage<User>();

function userOf(
  attempt: number | undefined,
  fail: User['fail'],
  enter: User['run'] = (work) => work(),
): User {
  const user: User = { attempt, fail, run: (work) => users.run(user, () => enter(work)) };
  return user;
}

function block(operation: Operation): Outcome {
  const frame = frameOfOperation({ ...operation, attempt: users.getStore()?.attempt });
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

/**
 * Sends calls only after this process has read its messages again, which takes two turns. An attempt that has been
 * computing may have been aborted meanwhile, and its call must then not overwrite the work of its successor.
 */
class ActionHost extends SystemHost {
  override soon(step: () => void): void {
    setImmediate(() => setImmediate(step));
  }
}

function serve({ actions, spec }: Version): void {
  const user = (): User => users.getStore() ?? userOf(undefined, late);
  const objects = new RemoteObjects({ send, block, user, strayError: late });
  const links = new ChildLinks(send);
  const hostOf = (service: number): SystemHost =>
    new ActionHost((listener) => links.connect(service, listener));
  const injected = <T>(token: symbol, proxy: T): T => objects.injected(token, proxy);
  const services = new ProcessServices({ hostOf, injected }, (owner, where, work) => {
    const fail = (error: Error): void => owner.bind(where, () => Promise.reject(error))();
    return userOf(undefined, fail, (code) => owner.run(where, code)).run(work);
  });
  const running = new Map<number, LocalAttempt>();
  const timeouts = new Timeouts((attempt, isDoubtful) => send({ kind: 'timedOut', attempt, isDoubtful }));
  let contexts: ActionContexts;

  const workOf = (message: StartMessage, local: LocalAttempt): (() => unknown) => {
    const { attempt, order } = message;
    const { run } = actions.get(order.name)!;
    if (spec.inject === undefined) return () => contexts.run(run, order, local, () => undefined);
    const owner = services.ownerFor(dependent, objects.unpack(message.owner) as ChildOwner);
    const ofNode = new Map(
      Array.from(message.injected, ([key, value]) => [
        key,
        Array.isArray(value) ? value.map((each) => objects.unpack(each)) : objects.unpack(value),
      ]),
    );
    const serviceOf = (key: string): unknown =>
      ofNode.has(key) ? injected(spec.inject![key]!, ofNode.get(key)) : owner.get(spec.inject![key]!);
    return async () => {
      await services.startFor(dependent);
      // The owner of an aborted attempt has ended.
      if (local.abortReason !== undefined) throw local.abortReason;
      return userOf(attempt, local.escaped).run(() => contexts.run(run, order, local, serviceOf));
    };
  };

  const start = (message: StartMessage): void => {
    const { attempt, order } = message;
    const local = new LocalAttempt({
      ended(failure, hasSignal) {
        running.delete(attempt);
        timeouts.stop(attempt);
        writer.gather({ kind: 'ended', attempt, failure, hasSignal });
      },
      late: (error) => late(error, order.name),
      soon: (step) => process.nextTick(step),
      nextTurn: (step) => void setImmediate(step),
    });
    running.set(attempt, local);
    timeouts.start(attempt, order.timeout);
    local.start(workOf(message, local));
    if (!order.isShort) setImmediate(send, { kind: 'started', attempt });
  };

  const receive = (message: ToChild): void => {
    switch (message.kind) {
      case 'begin':
        dependent = objects.unpack(message.dependent) as Dependent;
        contexts = new ActionContexts(message.engine, spec.inject ?? {}, hostOf);
        return;
      case 'start':
        return start(message);
      case 'stop':
        for (const local of running.values()) local.abort('its process is ending', false);
        // Libraries such as Puppeteer end their own child processes in listeners for `exit`.
        return void services.stop().finally(() => process.exit());
      case 'abort':
        return running.get(message.attempt)?.abort(message.reason, message.isTimeout);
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
  endWithParent();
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
  if (typeof found === 'object') serve(found);
  else send({ kind: 'unusable', reason: found ?? 'importing its module does not define it' });
}
