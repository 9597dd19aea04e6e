import type { Client, NodeId } from '@coterie/contract';
import type { Handler } from '@coterie/contract/internal';

/** The offset at which a message's header names its caller. */
const CLIENT_AT = 4;
const REQUEST_AT = 12;

/** A client whose requests the executive can answer in place of the engine. */
export interface Answerable extends Client {
  /** The number of the last request that needs an answer. */
  readonly lastRequest: number;
  /** Answers that request with an error, in order, unless the engine has answered it. */
  fail(request: number, reason: string): void;
}

export interface Caller {
  readonly client: number;
  readonly request: number;
}

/**
 * Follows a request through the messages that it causes, so that its client gets an answer if their delivery throws.
 */
export class Callers {
  /** The request for which the engine is running. */
  private current: Caller | undefined;

  constructor(
    private readonly nodeId: NodeId,
    private readonly clients: Iterable<Client>,
  ) {}

  /** Wraps the handler of a request that needs an answer. */
  follow(handler: Handler): Handler {
    return (value, client) => {
      const { id, lastRequest } = client as Answerable;
      return this.run({ client: id, request: lastRequest }, handler, value, client);
    };
  }

  run(
    caller: Caller | undefined,
    handler: Handler,
    value?: unknown,
    about?: unknown,
    stable?: boolean,
  ): unknown {
    const before = this.current;
    this.current = caller;
    try {
      return handler(value, about, stable);
    } finally {
      this.current = before;
    }
  }

  /** Binds a step that the engine runs later to the current request. */
  bind<T>(step: () => T): () => T {
    const caller = this.current;
    return () => this.run(caller, step) as T;
  }

  stamp(header: DataView): void {
    header.setUint32(CLIENT_AT, this.current?.client ?? 0, true);
    header.setUint32(REQUEST_AT, this.current?.request ?? 0, true);
  }

  /** Returns the caller of a message, if it is a client of this node. */
  of(from: NodeId, bytes: DataView, offset: number): Caller | undefined {
    const client = bytes.getUint32(offset + CLIENT_AT, true);
    if (from !== this.nodeId || client === 0) return undefined;
    return { client, request: bytes.getUint32(offset + REQUEST_AT, true) };
  }

  fail({ client, request }: Caller, reason: string): void {
    for (const each of this.clients) if (each.id === client) (each as Answerable).fail(request, reason);
  }
}
