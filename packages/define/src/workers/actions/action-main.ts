/** A process that runs the actions of one engine for its node. */
import { readSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { codeOrigin, refuseExit } from '@coterie/contract/host';
import { endWithParent, killGroup } from '../child.js';
import { importVersion } from '../../definition/source.js';
import { SystemHost } from '../../client/system-host.js';
import type { EngineSource, Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { runHere, type Abort } from './attempt.js';
import { ActionContexts } from './context.js';
import { FrameParser, frameOf } from './frames.js';
import { ChildLinks } from './links.js';
import { MESSAGES_FD, OPERATIONS_FD, type FromChild, type ToChild } from './protocol.js';
import { RemoteObjects, type Operation, type Outcome } from './remote-objects.js';

let socket: Socket;
const exit = (): void => killGroup(process);
const send = (message: FromChild): void => void socket.write(frameOf(message));
const late = (error: unknown): void => send({ kind: 'strayError', error: explain(error) });

const outcomes = new FrameParser<Outcome>();

function block(operation: Operation): Outcome {
  const frame = frameOf(operation);
  for (let at = 0; at < frame.length;) at += writeSync(OPERATIONS_FD, frame, at);
  for (;;) {
    const chunk = Buffer.allocUnsafe(4000);
    const length = readSync(OPERATIONS_FD, chunk);
    if (length === 0) exit();
    const [outcome] = [...outcomes.take(chunk.subarray(0, length))];
    if (outcome !== undefined) return outcome;
  }
}

function serve({ actions }: Version): void {
  const objects = new RemoteObjects(send, block);
  const links = new ChildLinks(send);
  const running = new Map<number, Abort>();
  let contexts: ActionContexts;
  const receive = (message: ToChild): void => {
    switch (message.kind) {
      case 'begin': {
        const injected = Object.fromEntries(
          message.injected.map(([key, value]) => [key, objects.unpack(value)]),
        );
        const hostOf = (service: number): SystemHost =>
          new SystemHost((listener) => links.connect(service, listener));
        contexts = new ActionContexts(message.engine, hostOf, () => injected);
        return;
      }
      case 'start': {
        const { attempt, order } = message;
        const ended: Parameters<typeof runHere>[3] = (failure) => {
          running.delete(attempt);
          send({ kind: 'ended', attempt, failure });
        };
        return void running.set(attempt, runHere(contexts, actions.get(order.name)!.run, order, ended, late));
      }
      case 'abort':
        running.get(message.attempt)?.(message.reason);
        return void running.delete(message.attempt);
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
  for (const event of ['uncaughtException', 'unhandledRejection'])
    process.on(event, (error: unknown) => (codeOrigin.getStore()?.claimant ?? late)(error));

  const found = await importVersion(source).catch(
    (error: unknown) => `importing its module failed: ${explain(error)}`,
  );
  if (typeof found === 'object') serve(found);
  else
    socket.end(
      frameOf({
        kind: 'unusable',
        reason: found ?? 'importing its module does not define it',
      } satisfies FromChild),
    );
}
