import type { Client, Clients, Codec, ConfiguredNode, Nodelist, Storage } from '@coterie/sdk';

export class FakeNodelist implements Nodelist {
  nodes: ConfiguredNode[] = [];
  private readonly listeners = new Set<() => void>();

  constructor(
    private readonly nodeId: number,
    votes: readonly number[],
  ) {
    this.configure(votes);
  }

  get local(): ConfiguredNode {
    const found = this.nodes.find((node) => node.nodeId === this.nodeId);
    return found ?? { nodeId: this.nodeId, name: undefined, address: '::1', votes: 1 };
  }

  onReload(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** The votes of nodes 1, 2, ... */
  configure(votes: readonly number[]): void {
    this.nodes = votes.map((votes, index) => ({
      nodeId: index + 1,
      name: undefined,
      address: `10.0.0.${index + 1}`,
      votes,
    }));
  }

  reload(votes: readonly number[]): void {
    this.configure(votes);
    for (const listener of this.listeners) listener();
  }
}

export class FakeStorage implements Storage {
  readonly files = new Map<string, Uint8Array>();
  failing = false;
  read(name: string): Uint8Array | undefined {
    return this.files.get(name);
  }
  write(name: string, bytes: Uint8Array): void {
    if (this.failing) throw new Error('no space');
    this.files.set(name, bytes.slice());
  }
  async save(name: string, bytes: Uint8Array): Promise<void> {
    this.write(name, bytes);
  }
}

export class FakeClients implements Clients {
  private readonly all = new Set<Client>();
  get size(): number {
    return this.all.size;
  }
  add(client: Client): void {
    this.all.add(client);
  }
  remove(client: Client): void {
    this.all.delete(client);
  }
  dispatch<T>(id: number, codec: Codec<T>, value: T): void {
    for (const client of this.all) client.dispatch(id, codec, value);
  }
  [Symbol.iterator](): Iterator<Client<never>> {
    return this.all.values() as Iterator<Client<never>>;
  }
}
