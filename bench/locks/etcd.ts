import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, type ClientHttp2Session } from 'node:http2';
import { rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { killAll, launch, temporaryFolder } from '@coterie/test-support';
import { bytesField, fieldsOf, numberField } from './protobuf.js';
import { NODES, type Locker, type LockService } from './service.js';

/** Seconds after which etcd takes the locks of a program that is gone. */
const LEASE = 600n;
const TIMEOUT_MS = 30_000;

/**
 * @param program the path of etcd @param parent the folder in which it keeps its data for the time of the measurement
 */
export async function startEtcd(program: string, name: string, parent: string): Promise<LockService> {
  const folder = temporaryFolder('coterie-etcd-', parent);
  const ports = await freePorts(2 * NODES.length);
  const children = NODES.map((node) => launch([program, ...etcdArguments(node, folder, ports)]));
  return {
    name,
    connect: (node) => EtcdLocker.connect(clientUrl(node, ports)),
    close: async () => {
      await killAll(children);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** @param ports those of the clients of all nodes, then those of the peers */
export function etcdArguments(node: number, folder: string, ports: readonly number[]): string[] {
  const peers = Array.from({ length: ports.length / 2 }, (_, i) => i + 1);
  const peerUrl = (peer: number) => `http://127.0.0.1:${ports[peers.length + peer - 1]}`;
  const client = clientUrl(node, ports);
  return [
    ...['--name', `n${node}`, '--data-dir', join(folder, `${node}`), '--log-level', 'error'],
    ...['--listen-client-urls', client, '--advertise-client-urls', client],
    ...['--listen-peer-urls', peerUrl(node), '--initial-advertise-peer-urls', peerUrl(node)],
    ...['--initial-cluster', peers.map((peer) => `n${peer}=${peerUrl(peer)}`).join()],
  ];
}

export function clientUrl(node: number, ports: readonly number[]): string {
  return `http://127.0.0.1:${ports[node - 1]}`;
}

export function versionOf(program: string): string {
  return execFileSync(program, ['--version'], { encoding: 'utf8' }).split('\n')[0]!;
}

/** Speaks etcd's own lock service over gRPC: v3lock.proto and rpc.proto of etcd have the numbers of the fields. */
class EtcdLocker implements Locker {
  private constructor(
    private readonly session: ClientHttp2Session,
    private readonly lease: bigint,
  ) {}

  static async connect(url: string): Promise<EtcdLocker> {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const session = connect(url);
      session.on('error', () => undefined);
      try {
        const granted = await call(session, '/etcdserverpb.Lease/LeaseGrant', numberField(1, LEASE));
        return new EtcdLocker(session, fieldsOf(granted).get(2) as bigint);
      } catch (error) {
        session.destroy();
        if (performance.now() > deadline) throw error;
      }
      await setTimeout(100);
    }
  }

  async lock(name: string): Promise<() => Promise<unknown>> {
    const wanted = Buffer.concat([bytesField(1, Buffer.from(name)), numberField(2, this.lease)]);
    const key = fieldsOf(await call(this.session, '/v3lockpb.Lock/Lock', wanted)).get(2) as Buffer;
    return () => call(this.session, '/v3lockpb.Lock/Unlock', bytesField(1, key));
  }

  async close(): Promise<void> {
    this.session.close();
    await once(this.session, 'close');
  }
}

/** A call of gRPC with one request and one answer, each behind a byte and its length. */
export async function call(session: ClientHttp2Session, path: string, message: Buffer): Promise<Buffer> {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request(headers);
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([head, message]));
  let status: unknown;
  stream.on('response', (given) => (status = given['grpc-status']));
  stream.on('trailers', (given) => (status = given['grpc-status']));
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  if (status !== '0') throw new Error(`${path} failed with status ${String(status)}`);
  return Buffer.concat(chunks).subarray(5);
}

export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
