import type { Client } from '@coterie/contract';
import type { CallMonitor, MonitoredCall } from '@coterie/contract/host';
import type { EngineDescription } from '../definition/spec.js';
import { authOf, forbidden, readCall } from '../handlers/invocation.js';
import {
  ANSWER_UNDER_KEY,
  callsIn,
  decodeAnswer,
  decodeContext,
  failure,
  LISTEN,
  NO_OP_CALL,
  PING,
  SUSPECT,
  WINDOW,
  type CallBatch,
} from '../wire/index.js';

/** A correct client has fewer calls pending. Beyond it, the oldest ones end as unknown. */
const MAX_PENDING = 2 * WINDOW;

/** By number. A client repeats a call until it has the answer, and the hooks see it once. */
type Pending = Map<number, { readonly line: string; readonly call: MonitoredCall }>;

/**
 * Shows the commands and queries of one client to the call hooks of its node. A node without hooks has none of these.
 */
export class MonitoredCalls {
  /** The contexts of the calls in the next request. */
  contexts: string[] = [];
  private readonly commands: Pending = new Map();
  private readonly queries: Pending = new Map();

  constructor(
    private readonly monitor: CallMonitor,
    private readonly engine: EngineDescription,
    private readonly client: Client,
  ) {}

  static of(client: Client): MonitoredCalls | undefined {
    return client.state as MonitoredCalls | undefined;
  }

  /**
   * Returns the batch with a no-op in place of each refused command. It is not answered here: another node may have run
   * it before a failover, and then the ring has its real answer.
   */
  submit(batch: CallBatch): CallBatch {
    for (const [number, { call }] of this.commands) {
      if (number >= batch.oldestPending) break;
      this.commands.delete(number);
      call.end('unknown');
    }
    const contexts = this.contexts.splice(0);
    const lines = callsIn(batch.lines).map((line, at) =>
      line === NO_OP_CALL ||
      this.begin(this.commands, batch.firstCall + at, line, contexts[at])?.refusal === undefined
        ? line
        : NO_OP_CALL,
    );
    return { ...batch, lines: lines.join('\n') };
  }

  /** Returns the answers for the client. */
  commandsAnswered(first: number, answers: readonly string[]): readonly string[] {
    return answers.map((answer, at) => end(this.commands, first + at, answer));
  }

  /** Returns the answer if the query is refused. */
  query(number: number, line: string): string | undefined {
    const [context] = this.contexts.splice(0);
    const read = readCall(line);
    if (this.isOfProtocol(read.method)) return this.monitor.outage && unavailable(this.monitor.outage);
    const call = this.begin(this.queries, number, line, context, read);
    if (call?.refusal === undefined) return undefined;
    this.queries.delete(number);
    return refuse(call);
  }

  queryAnswered(number: number, answer: string): void {
    end(this.queries, number, answer);
  }

  /** Called for a request that is refused before the hooks see it. */
  skip(): void {
    this.contexts = [];
  }

  /** Returns the answer if the live query is refused. */
  watch(line: string): string | undefined {
    const [context] = this.contexts.splice(0);
    const read = readCall(line);
    if (read.method === LISTEN && this.isOfProtocol(LISTEN)) return undefined;
    const call = this.show(line, context, read);
    if (call?.refusal !== undefined) return refuse(call);
    call?.end('sent');
    return undefined;
  }

  disconnected(): void {
    for (const pending of [this.commands, this.queries]) {
      for (const { call } of pending.values()) call.end('unknown');
      pending.clear();
    }
  }

  /** Whether a query belongs to the protocol, and runs no handler. */
  private isOfProtocol(name: string): boolean {
    return (name === PING || name === SUSPECT || name === LISTEN) && !this.engine.queries.includes(name);
  }

  private begin(
    pending: Pending,
    number: number,
    line: string,
    context: string | undefined,
    read?: ReturnType<typeof readCall>,
  ): MonitoredCall | undefined {
    const known = pending.get(number);
    if (known?.line === line) return known.call;
    // Another line under a number that was admitted must not get past the hooks.
    const displaced =
      known === undefined && pending.size >= MAX_PENDING ? pending.keys().next().value! : number;
    pending.get(displaced)?.call.end('unknown');
    pending.delete(displaced);
    const call = this.show(line, context, read);
    if (call !== undefined) pending.set(number, { line, call });
    return call;
  }

  private show(line: string, context = '', read = readCall(line)): MonitoredCall | undefined {
    const { operator, trace } = decodeContext(context);
    return this.monitor.begin(this.client, {
      engine: this.engine.name,
      ...read,
      user: authOf(line),
      // A program that may only read speaks for nobody else.
      ...(operator !== undefined && this.client.readOnly === false && { operator }),
      ...(trace && { trace }),
    });
  }
}

/** Ends a call, and returns its answer for the client. */
function end(pending: Pending, number: number, answer: string): string {
  const { call } = pending.get(number) ?? {};
  if (call === undefined) return answer;
  pending.delete(number);
  const decoded = decodeAnswer(answer);
  if (decoded.kind === 'value' || answer === ANSWER_UNDER_KEY) call.end('ok');
  else if (call.refusal !== undefined && decoded.failure.kind === 'INVALID') return refuse(call);
  else
    call.end(
      decoded.failure.kind === 'UNANSWERED' ? 'unknown' : 'failed',
      `COTERIE_E_CALL_${decoded.failure.kind}`,
    );
  return answer;
}

function refuse(call: MonitoredCall): string {
  call.end('refused', call.refusal);
  return call.isOutage ? unavailable(call.refusal!) : forbidden(call.refusal!);
}

function unavailable(message: string): string {
  return failure({ kind: 'UNAVAILABLE', message, rolledBack: true });
}
