import { type ChildProcess, fork } from 'node:child_process';
import { lookup } from 'node:dns/promises';

/**
 * Looks up a host name like getaddrinfo(3), and resolves with its addresses in the order that the system returns. A
 * `family` of 0 means AF_UNSPEC. Rejects if the name has no addresses.
 */
export type GetAddrInfo = (name: string, family: 0 | 4 | 6) => Promise<readonly string[]>;

export interface Query {
  readonly id: number;
  readonly name: string;
  readonly family: 0 | 4 | 6;
}

export type Reply =
  | 'ready'
  | { readonly id: number; readonly addresses: readonly string[] }
  | { readonly id: number; readonly code: string };

interface Pending extends Query {
  resolve(addresses: readonly string[]): void;
  reject(error: unknown): void;
}

/** Milliseconds without a query after which the process ends. */
const IDLE = 5000;
/** libuv uses half of its threads for lookups. */
const THREADS = 64;

/**
 * Runs getaddrinfo(3) in a child process. The call cannot be cancelled: in this process, a silent name server would
 * occupy the libuv thread pool, which a member shares with its program, and delay the exit. A DNS client of our own
 * would not follow nsswitch.conf and gai.conf, and so could choose another address than corosync. No query keeps this
 * process alive.
 */
class LookupProcess {
  private child: ChildProcess | undefined;
  private ready = false;
  private readonly pending = new Map<number, Pending>();
  private queries = 0;
  private idle: NodeJS.Timeout | undefined;
  /** The last of the lookups in this process. */
  private inProcess: Promise<unknown> = Promise.resolve();

  readonly getaddrinfo: GetAddrInfo = (name, family) =>
    new Promise((resolve, reject) => {
      const query = { id: this.queries++, name, family, resolve, reject };
      this.pending.set(query.id, query);
      clearTimeout(this.idle);
      if (this.child === undefined) this.start();
      else if (this.ready) this.send(query);
    });

  private start(): void {
    try {
      const child = fork(new URL('lookup-main.js', import.meta.url), {
        execArgv: [],
        env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: `${THREADS}` },
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      });
      this.child = child;
      child.on('message', (reply: Reply) => this.child === child && this.receive(reply));
      for (const event of ['error', 'exit']) child.on(event, () => this.child === child && this.lost());
      child.unref();
      child.channel?.unref();
    } catch {
      this.lost();
    }
  }

  private send({ id, name, family }: Query): void {
    // If the process has ended, its exit fails the query.
    this.child?.send({ id, name, family }, () => undefined);
  }

  private receive(reply: Reply): void {
    if (reply === 'ready') {
      this.ready = true;
      for (const query of this.pending.values()) this.send(query);
      return;
    }
    const query = this.pending.get(reply.id);
    this.pending.delete(reply.id);
    if ('addresses' in reply) query?.resolve(reply.addresses);
    else query?.reject(failure(reply.code, query.name));
    if (this.pending.size === 0) this.idle = setTimeout(() => this.end(), IDLE).unref();
  }

  /** The process has ended by itself, or this program may not start one. */
  private lost(): void {
    const { ready } = this;
    const queries = [...this.pending.values()];
    this.pending.clear();
    this.end();
    for (const query of queries) {
      if (ready) query.reject(failure('EAI_AGAIN', query.name));
      else this.lookUpHere(query);
    }
  }

  /** Takes one thread of the pool at a time, and leaves the others to the program. */
  private lookUpHere({ name, family, resolve, reject }: Pending): void {
    this.inProcess = this.inProcess
      .then(() => lookup(name, { family, all: true }))
      .then((found) => resolve(found.map(({ address }) => address)), reject);
  }

  private end(): void {
    const { child } = this;
    this.child = undefined;
    this.ready = false;
    if (child?.connected) child.disconnect();
  }
}

function failure(code: string, name: string): Error {
  return Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code });
}

export const { getaddrinfo } = new LookupProcess();
