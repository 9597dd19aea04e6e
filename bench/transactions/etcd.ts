import { connect, type ClientHttp2Session } from 'node:http2';
import type { Product, Writer } from '../durable/cluster.js';
import { call, clientUrl, etcdArguments, freePorts } from '../locks/etcd.js';
import { bytesField, fieldsOf, numberField } from '../locks/protobuf.js';
import { NODES } from '../locks/service.js';

/**
 * Transfers as etcd's clients make them: read both accounts, and write them if neither has changed. rpc.proto has the
 * field numbers.
 */
export class EtcdBank implements Writer {
  constructor(private readonly session: ClientHttp2Session) {}

  put(key: string, value: Buffer): Promise<unknown> {
    return call(this.session, '/etcdserverpb.KV/Put', pair(key, value));
  }

  async transfer(from: string, to: string, amount: number): Promise<void> {
    for (;;) {
      const parts = await Promise.all([this.change(from, -amount), this.change(to, amount)]);
      if (fieldsOf(await call(this.session, '/etcdserverpb.KV/Txn', Buffer.concat(parts))).get(2) === 1n)
        return;
    }
  }

  async close(): Promise<void> {
    this.session.destroy();
  }

  /**
   * A comparison of the key's revision, and a put. The read is local, which is cheapest: the comparison makes it safe.
   */
  private async change(key: string, amount: number): Promise<Buffer> {
    const range = Buffer.concat([bytesField(1, Buffer.from(key)), numberField(7, 1n)]);
    const found = fieldsOf(
      fieldsOf(await call(this.session, '/etcdserverpb.KV/Range', range)).get(2) as Buffer,
    );
    const account = JSON.parse(String(found.get(5))) as { balance: number };
    account.balance += amount;
    const comparison = Buffer.concat([
      numberField(2, 2n),
      bytesField(3, Buffer.from(key)),
      numberField(6, found.get(3) as bigint),
    ]);
    return Buffer.concat([
      bytesField(1, comparison),
      bytesField(2, bytesField(2, pair(key, Buffer.from(JSON.stringify(account))))),
    ]);
  }
}

export async function etcdBank(program: string): Promise<Product> {
  const ports = await freePorts(2 * NODES.length);
  return {
    command: (node, folder) => [program, ...etcdArguments(node, folder, ports)],
    connect: async (node) => new EtcdBank(connect(clientUrl(node, ports)).on('error', () => undefined)),
  };
}

function pair(key: string, value: Buffer): Buffer {
  return Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, value)]);
}
