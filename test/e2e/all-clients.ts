/* A client of each engine, for the tests of the arguments that programs in JavaScript pass. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { AdminClient } from '@coterie/engine-admin/client';
import { CfgClient, type ShutdownQuestion } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { SamClient } from '@coterie/engine-sam/client';
import { remote } from '@coterie/http/client';
import { join as joinCluster } from '@coterie/member';
import { CsError, empty, u64, value } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import { defineEngine, EngineAdmin, EngineInspector, event, table } from '@coterie/sdk/define';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';

/** The type `never` lets a case pass any value, as a program in JavaScript can. */
export type Call = (argument: never) => unknown;

export const ONE = value.u32(1);
export const BYTE = Uint8Array.of(1);
/** The request with which a program asks to be told of shutdowns. */
const CFG_TRACK = 10;
export const TOKEN = 'a-token-for-the-test';
export const engine = defineEngine({
  name: 'notes',
  tables: { rows: table<{ text: string }>().index('text') },
  events: { said: event() },
  commands: { echo: (_, what: unknown) => what },
  internal: { tidy: (): void => undefined },
});
export const nothing = (): void => undefined;

/** Returns the question about a shutdown that has been refused, so that the daemon keeps running. */
async function questionOf(cfg: CfgClient, runDir: string): Promise<ShutdownQuestion> {
  // `shutdowns` does not tell when the daemon knows of it. Until then, a silent program prevents the shutdown.
  await using silent = await connect({ runDir, service: 1 });
  await silent.call(CFG_TRACK, u64, 0n, empty);
  let question: ShutdownQuestion | undefined;
  const first = cfg.shutdowns().next();
  void first.then(({ value: asked }) => (question = asked!));
  while (question === undefined) await assert.rejects(cfg.shutdown(), { csError: CsError.BUSY });
  return question;
}

/** Starts a member that runs the engine, and serves it over HTTP. */
async function startMember() {
  const member = (await joinCluster.local(1, { engines: [engine] }))[0]!;
  await member.ready;
  const server = createServer(member.http({ engines: [engine], tokens: { full: TOKEN } }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const urls = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const close = async (): Promise<void> => {
    server.close().closeAllConnections();
    await member.close();
  };
  return { member, http: { engine: engine.name, urls, token: TOKEN }, close };
}

type Embedded = Awaited<ReturnType<typeof startMember>>;

async function connectAll(runDir: string, { member, http }: Embedded) {
  const daemon = { runDir };
  const clients = {
    admin: await AdminClient.connect(daemon),
    cfg: await CfgClient.connect(daemon),
    checkpoints: await CheckpointsClient.connect(daemon),
    confdb: await ConfdbClient.connect(daemon),
    cpg: await CpgClient.connect(daemon),
    history: await HistoryClient.connect(daemon),
    locks: await LocksClient.connect(daemon),
    objects: await ObjectClient.connect(daemon),
    quorum: await QuorumClient.connect(daemon),
    sam: await SamClient.connect(daemon),
    client: member.use(engine),
    remote: remote<typeof engine>(http),
    data: await EngineAdmin.connect(engine, member),
    inspector: await EngineInspector.connect(engine, member),
  };
  await clients.confdb.set('cfg.shutdown_timeout', value.u32(100));
  return {
    ...clients,
    daemon,
    member,
    http,
    question: await questionOf(clients.cfg, runDir),
    group: await clients.cpg.join('group'),
    table: await clients.checkpoints.open('table'),
    object: await clients.objects.root.create('app'),
    close: () => Promise.all(Object.values(clients).map((client) => client[Symbol.asyncDispose]())),
  };
}

/** Runs a daemon and a member for the current suite. The result contains their clients once the suite has begun. */
export function allClients() {
  const outerRunDir = process.env.COTERIE_RUN_DIR;
  let cluster: Cluster;
  let embedded: Embedded;
  const clients = {} as Awaited<ReturnType<typeof connectAll>> & { folder: string };

  before(async () => {
    cluster = await startRing({ nodes: 1 });
    // A client that ignores its options must reach this daemon, and no other one on the machine.
    process.env.COTERIE_RUN_DIR = cluster.node(1).runDir;
    embedded = await startMember();
    Object.assign(clients, await connectAll(cluster.node(1).runDir, embedded), { folder: cluster.folder });
  });

  after(async () => {
    if (outerRunDir === undefined) delete process.env.COTERIE_RUN_DIR;
    else process.env.COTERIE_RUN_DIR = outerRunDir;
    await clients.close?.();
    await embedded?.close();
    await cluster?.dispose(false);
  });

  return clients;
}
