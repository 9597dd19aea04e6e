import { sameSession, type Client } from '@coterie/sdk';
import type { Claim } from './lock-table.js';
import { Holder, LockEvent } from './wire.js';

interface Watch {
  readonly client: Client;
  readonly number: number;
  readonly name: string;
  /**
   * The claim that the program has seen. It is null if the program has seen that nobody has the lock, and undefined if
   * it has seen nothing yet.
   */
  holder: Claim | null | undefined;
}

/** The programs of this node that follow who has a lock. */
export class Watches {
  private readonly byName = new Map<string, Set<Watch>>();
  private readonly byClient = new Map<Client, Map<number, Watch>>();

  /**
   * @param holder who has a lock; undefined if nobody has it or this node does not know
   * @param isMine whether the claim is that of this program
   */
  constructor(
    private readonly holder: (name: string) => Claim | undefined,
    private readonly isMine: (claim: Claim, client: Client) => boolean,
  ) {}

  /** The number of watches of a program. */
  count(client: Client): number {
    return this.byClient.get(client)?.size ?? 0;
  }

  has(client: Client, number: number): boolean {
    return this.byClient.get(client)?.has(number) ?? false;
  }

  add(client: Client, number: number, name: string): void {
    const watch: Watch = { client, number, name, holder: undefined };
    this.byName.set(name, (this.byName.get(name) ?? new Set<Watch>()).add(watch));
    this.byClient.set(client, (this.byClient.get(client) ?? new Map<number, Watch>()).set(number, watch));
    this.tell(watch);
  }

  /** Returns false if there is no such watch. */
  delete(client: Client, number: number): boolean {
    const watch = this.byClient.get(client)?.get(number);
    if (watch === undefined) return false;
    this.byClient.get(client)?.delete(number);
    const others = this.byName.get(watch.name);
    others?.delete(watch);
    if (others?.size === 0) this.byName.delete(watch.name);
    return true;
  }

  disconnected(client: Client): void {
    for (const number of [...(this.byClient.get(client)?.keys() ?? [])]) this.delete(client, number);
    this.byClient.delete(client);
  }

  /** Others may have this lock now. */
  changed(name: string): void {
    for (const watch of this.byName.get(name) ?? []) this.tell(watch);
  }

  /** Any lock may have changed hands. */
  changedAll(): void {
    for (const name of this.byName.keys()) this.changed(name);
  }

  private tell(watch: Watch): void {
    const { client, number, name } = watch;
    const holder = this.holder(name) ?? null;
    if (watch.holder !== undefined && same(holder, watch.holder)) return;
    watch.holder = holder;
    const about =
      holder === null
        ? { fence: 0n, nodeId: 0, pid: -1, mine: 0 }
        : { ...holder, nodeId: holder.owner.node, mine: this.isMine(holder, client) ? 1 : 0 };
    client.dispatch(LockEvent.holder, Holder, { ...about, number });
  }
}

/** The state may have been restored, so the objects may differ. */
function same(one: Claim | null, other: Claim | null): boolean {
  if (one === null || other === null) return one === other;
  return one.number === other.number && sameSession(one.owner, other.owner);
}
