import { createHash } from 'node:crypto';
import type { Timer } from '@coterie/contract';
import type { LoadedCode } from '../../workers/launch.js';
import { nameOf } from '../../handlers/invocation.js';
import { LimitError } from '../../wire/limit-error.js';
import { handlerLimitMs } from '../../definition/version.js';
import type { Ports } from '../ports.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Runtime } from '../../handlers/runtime.js';
import type { Transaction } from '../../handlers/transaction.js';
import { ExpiringMap } from './expiring-map.js';
import type { SuspectHandlers } from './suspect-handlers.js';
import { TrialProcess } from './trial-process.js';
import type { TrialJob } from '../../workers/trials/protocol.js';

// This work needs a trial:
// - A request with the header `coterie-suspect`. The `remote` client sets this header if it lost a node while that node
//   was handling the request.
// - The first 256 timers that are due when a node leaves, or when this node starts. The lost node may have been running
//   them.
// - The commands that actions call, while this node repeats an attempt of a lost node. The lost node reported no
//   result, so it may have died of a command that its attempt called. Until the new attempt has reported its result,
//   this applies to all of the engine's actions on this node.
// - For one hour, every call to a handler that has failed a trial. The caller might repeat the fatal call. The nodes
//   tell each other the names of these handlers.
//
// Work fails its trial if the child process crashes. It also fails if it keeps computing and cannot be stopped within
// 20 times its time limit. That period is at least 5 s and at most one minute.
//
// The child process can also be killed by a signal from outside, or time out without computing, for example because it
// was paused. The work may be innocent in these cases, so it fails only if this happens in three consecutive trials.
//
// The child process may use as much heap as the node has free, but at most 512 MiB. It ends after 5 s without work. In
// a trial, a handler receives a `Logger` that discards its output, and no other injected port.

/** A client retries a call within this time after it has reported the call as a suspect, or after the call's trial. */
const MEMORY_MS = 10_000;
const MAX_REMEMBERED = 10_000;
/** Further jobs wait with their clients. */
const MAX_QUEUED = 64;
/** A trial is slower than the node, because it reads through a pipe. */
const LIMIT_FACTOR = 10;
const MIN_LIMIT_MS = 2500;
const MAX_LIMIT_MS = 30_000;

/** `wait` means that the job's trial has not ended. With an error, the job must fail with that error, and not run. */
export type Verdict = 'run' | 'wait' | Error;

export interface TrialHost {
  keyspace(): Keyspace;
  now(): number;
  /** Called when a waiting job has its verdict. */
  decided(): void;
}

/**
 * A handler can end its process in ways that nothing can catch, such as one huge allocation. That may cost one node.
 * Work that may have done so then runs in a child process first, and only what survives there runs here.
 */
export class Trials {
  private readonly process: TrialProcess | undefined;
  private readonly suspects: ExpiringMap<true>;
  private readonly verdicts: ExpiringMap<Verdict>;
  private readonly queue = new Map<string, TrialJob>();
  /** Defers the start of a process: inside a handler's time limit, the start could be terminated halfway. */
  private readonly soon: Timer;

  constructor(
    private readonly runtime: Runtime,
    code: LoadedCode | undefined,
    private readonly suspectHandlers: SuspectHandlers,
    ports: Ports,
    private readonly host: TrialHost,
  ) {
    const { Clock, Timers } = ports;
    this.suspects = new ExpiringMap(Clock, MAX_REMEMBERED);
    this.verdicts = new ExpiringMap(Clock, MAX_REMEMBERED);
    this.soon = Timers.timer(() => this.next());
    this.process = code && new TrialProcess(code, () => host.keyspace(), Timers);
  }

  /** Marks a call that was in flight on a node that has stopped answering. */
  suspect(line: string): void {
    if (this.process !== undefined) this.suspects.set(digestOf(line), true, MEMORY_MS);
  }

  /** @param isSuspect whether the caller knows that a lost node may have run the job */
  verdict(job: TrialJob, isSuspect = false): Verdict {
    const { suspects, suspectHandlers, queue } = this;
    if (
      this.process === undefined ||
      (!isSuspect && suspects.isEmpty && suspectHandlers.isEmpty && queue.size === 0)
    )
      return 'run';
    const digest = digestOf(job.line);
    const known = this.verdicts.get(digest);
    if (known !== undefined) return known;
    if (!isSuspect && !queue.has(digest) && !suspects.get(digest) && !suspectHandlers.has(nameOf(job.line)))
      return 'run';
    if (queue.size < MAX_QUEUED && !queue.has(digest)) queue.set(digest, job);
    // The job stays a suspect for as long as it waits.
    if (!isSuspect) suspects.set(digest, true, MEMORY_MS);
    if (!this.soon.running) this.soon.start(0);
    return 'wait';
  }

  /** Whether {@link verdict} would return `wait`. If so, {@link TrialHost.decided} is called later. */
  isPending(line: string): boolean {
    return this.queue.size > 0 && this.queue.has(digestOf(line));
  }

  stop(): void {
    this.process?.stop();
  }

  private next(): void {
    const { process, runtime, host } = this;
    const [first] = this.queue;
    if (first === undefined || process!.isBusy) return;
    const [digest, job] = first;
    const limitMs = Math.min(
      MAX_LIMIT_MS,
      Math.max(MIN_LIMIT_MS, LIMIT_FACTOR * handlerLimitMs(runtime.version)),
    );
    process!.run({ ...job, limitMs, now: host.now(), settings: runtime.settings() }, (harm) => {
      this.queue.delete(digest);
      this.verdicts.set(digest, harm === undefined ? 'run' : this.convict(nameOf(job.line), harm), MEMORY_MS);
      this.soon.start(0);
      host.decided();
    });
  }

  private convict(name: string, harm: string): Error {
    this.suspectHandlers.add(name);
    return new LimitError(
      'FATAL',
      `${name} has ended a process in which it was tried (${harm}), so no node runs it`,
    );
  }
}

/** @throws unless the job may run */
export function enforce(verdict: Verdict, transaction: Transaction): void {
  if (verdict === 'wait')
    transaction.block('it may have ended another node, and is being tried in a child process');
  if (verdict instanceof Error) throw verdict;
}

function digestOf(line: string): string {
  return createHash('sha256').update(line).digest('base64');
}
