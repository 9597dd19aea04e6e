import { type ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { killAll, launch, temporaryFolder } from '@coterie/test-support';
import { call, clientUrl, etcdArguments, freePorts } from './locks/etcd.js';
import { bytesField, fieldsOf } from './locks/protobuf.js';

const TIMEOUT_MS = 60_000;
/** Milliseconds after which a put is tried again. etcd would let one that went to a dead leader wait for 7 s. */
const RETRY = 50;
/** Puts before a kill, and after it. */
const AROUND_KILL = 200;
const PUT = Buffer.concat([bytesField(1, Buffer.from('bench')), bytesField(2, Buffer.alloc(64))]);

/** Nodes of etcd with default settings on the loopback interface. This process is their client, over gRPC. */
export class EtcdCluster {
  private readonly folder = temporaryFolder('coterie-etcd-');
  private readonly children: ChildProcess[] = [];
  private readonly sessions: ClientHttp2Session[] = [];
  /** Indexes of `children` and `sessions`. The client writes to the first follower. */
  private leader = 0;
  private followers: number[] = [];

  constructor(private readonly nodes: number) {}

  /** Starts the nodes, and waits until each has acknowledged a put. */
  async ready(): Promise<void> {
    const ports = await freePorts(2 * this.nodes);
    const all = Array.from({ length: this.nodes }, (_, i) => i);
    for (const i of all) this.children.push(launch(['etcd', ...etcdArguments(i + 1, this.folder, ports)]));
    for (const i of all) this.sessions.push(await this.connect(i, clientUrl(i + 1, ports)));
    this.leader = (await Promise.all(this.sessions.map(leads))).indexOf(true);
    if (this.leader < 0) throw new Error('etcd has no leader');
    this.followers = all.filter((i) => i !== this.leader);
  }

  /** The microseconds of each put of 64 bytes, with a pause of so many milliseconds after it. */
  async roundTrips(count: number, pause: number): Promise<number[]> {
    const microseconds: number[] = [];
    while (microseconds.length < count) {
      const start = performance.now();
      await put(this.writer);
      microseconds.push(Math.round((performance.now() - start) * 1000));
      if (pause > 0) await delay(pause);
    }
    return microseconds;
  }

  /** Kills a node. Returns the longest time in milliseconds for which another one acknowledges no put. */
  async stall(victim: 'leader' | 'follower'): Promise<number> {
    await this.roundTrips(AROUND_KILL, 1);
    let [last, longest, acknowledged] = [performance.now(), 0, 0];
    const acknowledge = (): void => {
      const now = performance.now();
      [last, longest] = [now, Math.max(longest, now - last)];
      acknowledged++;
    };
    this.children[victim === 'leader' ? this.leader : this.followers.at(-1)!]!.kill('SIGKILL');
    while (performance.now() - last < TIMEOUT_MS) {
      await delay(1);
      await Promise.race([put(this.writer).then(acknowledge, () => undefined), delay(RETRY)]);
      if (acknowledged >= AROUND_KILL) return longest;
    }
    throw new Error(`etcd has not recovered from the kill of its ${victim}`);
  }

  async close(): Promise<void> {
    for (const session of this.sessions) session.destroy();
    await killAll(this.children);
    rmSync(this.folder, { recursive: true, force: true });
  }

  private get writer(): ClientHttp2Session {
    return this.sessions[this.followers[0]!]!;
  }

  private async connect(index: number, url: string): Promise<ClientHttp2Session> {
    for (const deadline = performance.now() + TIMEOUT_MS; ; await delay(50)) {
      const session = connect(url).on('error', () => undefined);
      try {
        await put(session);
        return session;
      } catch (cause) {
        session.destroy();
        if (performance.now() > deadline || this.children[index]!.exitCode !== null)
          throw new Error(`node ${index + 1} of etcd has not started`, { cause });
      }
    }
  }
}

function put(session: ClientHttp2Session): Promise<unknown> {
  return call(session, '/etcdserverpb.KV/Put', PUT);
}

/** In rpc.proto, field 4 of a status is the leader, and field 2 of its header is the member that answers. */
export async function leads(session: ClientHttp2Session): Promise<boolean> {
  const status = fieldsOf(await call(session, '/etcdserverpb.Maintenance/Status', Buffer.alloc(0)));
  return status.get(4) === fieldsOf(status.get(1) as Buffer).get(2);
}
