import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { invalidArgument } from '@coterie/sdk/portable';
import {
  ClusterAdapterWithHeartbeat,
  MessageType,
  type Adapter,
  type ClusterMessage,
} from 'socket.io-adapter';
import { decode, encode } from './codec.js';

const REJOIN_MS = 200;
const FINAL_ERRORS: readonly unknown[] = ['COTERIE_E_MEMBER_ENDED', 'COTERIE_E_CLIENT_CLOSED'];

interface Process {
  readonly nodeId: number;
  readonly pid: number;
}

/** What the adapter needs of a `CpgClient`, so that this package depends on the SDK alone. */
export interface Groups {
  join(
    name: string,
    options: {
      pid: number;
      onDeliver(data: Uint8Array, from: Process): void;
      onConfiguration(event: { joined: readonly Process[]; left: readonly Process[] }): void;
    },
  ): Promise<{ send(data: Uint8Array): Promise<void> | undefined; readonly closed: Promise<unknown> }>;
}

/** Returns the `adapter` for one Socket.IO server. The servers of a process group reach each other's clients. */
export async function createAdapter(
  cpg: Groups,
  { group: name = 'socket.io' }: { readonly group?: string } = {},
): Promise<typeof Adapter> {
  if (typeof cpg.join !== 'function')
    throw invalidArgument('pass the result of `await CpgClient.connect(member)`');
  const namespaces = new Map<string, GroupAdapter>();
  const nameOf = ({ nodeId, pid }: Process): string => `${nodeId} ${pid}`;

  class GroupAdapter extends ClusterAdapterWithHeartbeat {
    /** The uid of this namespace in each process. */
    private readonly uids = new Map<string, string>();

    constructor(override readonly nsp: { readonly name: string }) {
      super(nsp, {});
      namespaces.set(nsp.name, this);
      // Older versions of Socket.IO call neither `init` nor `close`.
      this.init();
    }

    receive(message: ClusterMessage, from: Process): void {
      this.uids.set(nameOf(from), message.uid);
      this.onMessage(message);
    }

    /** Otherwise `fetchSockets` and acknowledgements would wait for a dead process until its heartbeat times out. */
    forget(process: Process): void {
      const uid = this.uids.get(nameOf(process));
      this.uids.delete(nameOf(process));
      if (uid !== undefined) this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.nsp.name });
    }

    override close(): void {
      super.close();
      if (namespaces.get(this.nsp.name) === this) namespaces.delete(this.nsp.name);
    }

    protected async doPublish(message: unknown): Promise<string> {
      try {
        await group?.send(encode(message));
      } catch (error) {
        // The error is logged here, because Socket.IO would swallow it.
        warn('a message has not reached the other replicas', error);
      }
      return '';
    }

    protected async doPublishResponse(_: string, response: unknown): Promise<void> {
      await this.doPublish(response);
    }
  }

  const join = (): ReturnType<Groups['join']> =>
    cpg.join(name, {
      pid: randomInt(1, 2 ** 31),
      onDeliver: (data, from) =>
        guarded(`a message of node ${from.nodeId}`, () => {
          const message = decode(data) as ClusterMessage;
          namespaces.get(message.nsp)?.receive(message, from);
        }),
      onConfiguration: ({ joined, left }) =>
        guarded('a change of the group', () => {
          for (const adapter of namespaces.values()) {
            for (const each of left) adapter.forget(each);
            if (joined.length > 0) adapter.init();
          }
        }),
    });

  /** A membership ends with its connection, as when a daemon restarts. */
  async function stayJoined(): Promise<void> {
    while (group === undefined || (await group.closed) !== undefined) {
      group = undefined;
      await sleep(REJOIN_MS, undefined, { ref: false });
      try {
        group = await join();
        warn('broadcasts stayed on their replicas for a while', 'the connection to the node was lost');
        for (const adapter of namespaces.values()) adapter.init();
      } catch (error) {
        if (FINAL_ERRORS.includes((error as { code?: string }).code)) break;
      }
    }
    group = undefined;
    // The adapters' timers would keep the program running.
    for (const adapter of namespaces.values()) adapter.close();
  }

  let group: Awaited<ReturnType<typeof join>> | undefined = await join();
  void stayJoined();
  return GroupAdapter;
}

/** All replicas get the same events, so one uncaught exception would end them all, with the data in their memory. */
function guarded(what: string, handle: () => void): void {
  try {
    handle();
  } catch (error) {
    warn(`${what} has failed`, error);
  }
}

function warn(what: string, cause: unknown): void {
  process.emitWarning(`Socket.IO: ${what}: ${String(cause)}`);
}
