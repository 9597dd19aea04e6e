import { fileURLToPath } from 'node:url';
import { MessageChannel, receiveMessageOnPort, Worker, type MessagePort } from 'node:worker_threads';
import { CoterieError, type ErrorCode } from '@coterie/sdk';
import { attempt, shareInspectorPort } from '@coterie/sdk/internal';
import type { MemberConfiguration } from './configuration.js';
import { ended } from './ended.js';
import { leaveOnExit } from './exit-hooks.js';
import type { Log } from './log.js';
import type { NodeHandle } from './member.js';
import type { FromThread, ThreadData, ToThread } from './thread.js';

/** Runs the member in a thread of its own, which the program does not wait for when it ends. */
export function startInWorker(options: MemberConfiguration, log: Log, joined: () => void): NodeHandle {
  shareInspectorPort();
  const running = new SharedArrayBuffer(4);
  // A bundler would follow a literal URL, and fail on the executive before `refuseBundle` can explain.
  const worker = new Worker(fileURLToPath(new URL('./worker-main.js', import.meta.url).href), {
    workerData: { isCoterieMember: true, options, running } satisfies ThreadData,
    name: 'coterie member',
    // From Node.js 24 on it would grow to 192 MB, and take longer to collect.
    resourceLimits: { maxYoungGenerationSizeMb: 24 },
    // A thread refuses some flags of its process, such as --input-type.
    execArgv: process.execArgv.some((flag) => flag.startsWith('--input-type')) ? [] : undefined,
  });
  const say = (note: ToThread, ...transfer: MessagePort[]): void => worker.postMessage(note, transfer);
  let reason: CoterieError | undefined;
  let leaving = false;
  let nodeId = 0;
  const left = new Promise<CoterieError | undefined>((gone) => worker.once('exit', () => gone(reason)));
  const leave = (why: string, atOnce = false): void => {
    leaving = true;
    worker.ref();
    say({ leave: why, atOnce });
  };
  worker.once('error', (error) => (reason = ended(error.message, error)));
  worker.on('message', (note: FromThread) => {
    if ('log' in note) log(...note.log);
    else if ('ping' in note) say({ pong: true });
    else if ('failed' in note) reason = new CoterieError(note.code as ErrorCode, note.failed);
    // Under `node --watch`, a thread also reports its imports.
    else if ('joined' in note) {
      if (!leaving) worker.unref();
      nodeId = note.joined;
      joined();
    }
  });
  const flag = new Int32Array(running);
  // A thread that has crashed has not cleared it.
  void left.then(() => Atomics.store(flag, 0, 0));
  const pollLog = (): (() => void) => {
    const { port1, port2 } = new MessageChannel();
    say({ logTo: port2 }, port2);
    return () => {
      for (let next = receiveMessageOnPort(port1); next; next = receiveMessageOnPort(port1)) {
        const line = (next.message as { log: Parameters<Log> }).log;
        // An exception must not cut the hand-over short.
        attempt(() => log(...line));
      }
    };
  };
  leaveOnExit({
    leave,
    left,
    pollLog,
    running: flag,
    handover: Number(options.sections['quorum']?.['handover_timeout']) || undefined,
    actionStop: Number(options.sections['system']?.['action_stop_timeout']) || undefined,
  });
  return {
    get nodeId() {
      return nodeId;
    },
    get runsNode() {
      return Atomics.load(flag, 0) === 1;
    },
    connect: (port, leases) => say({ connect: port, leases }, port),
    leave,
    report: (problem) => say({ problem }),
    refused: (limit, count) => say({ limit, count }),
    left,
  };
}
