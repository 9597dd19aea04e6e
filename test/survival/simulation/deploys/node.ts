import { planReload, type Configuration } from '@coterie/config';
import type { Executive, ExecutivePorts } from '@coterie/core';
import { TimeLimits, type TimeLimit } from '@coterie/define/internal';
import type { NodeId } from '@coterie/sdk';
import { loggerOf, TestHost } from '@coterie/sdk/host';
import type { SimulatedClient, SimulatedCluster, SimulatedDisk, SimulatedPlugin } from '@coterie/testkit';
import type { Release } from './release.js';

/** The timeouts of a member. The token rests early, because idle rotations would take most of the time. */
const SETTINGS = { totem: { token: 400, quarantine: 'yes', seqno_unchanged_const: 3 } };
/** Fencing tokens follow only clocks that show 2026 or later. */
const WALL_OFFSET_MS = 1e11;

/** A real limit starts a thread for each call, which would take half of the time. */
const NO_LIMIT: TimeLimit = { run: finish, runOnce: finish, begin: () => undefined };

export interface NodeParts {
  readonly release: Release;
  readonly world: Pick<SimulatedCluster, 'schedule' | 'random'>;
  readonly id: NodeId;
  readonly clockErrorMs: number;
  /** The highest id that has a vote. */
  readonly size: number;
  readonly engines: readonly SimulatedPlugin[];
  readonly folder: SimulatedDisk | undefined;
  readonly ports: Partial<ExecutivePorts>;
  listed(): readonly NodeId[];
  send(to: NodeId, bytes: Uint8Array, lag: number): void;
  log(line: string): void;
}

/** One executive of a replica, from its start to its end. */
export class Node {
  readonly id: NodeId;
  readonly executive: Executive;
  readonly socket: InstanceType<Release['Socket']>;
  private readonly process: InstanceType<Release['SimulatedProcess']>;
  private readonly plugins: readonly SimulatedPlugin[];
  private readonly clients = new Set<SimulatedClient>();
  private configuration: Configuration;
  private members: readonly NodeId[] = [];
  private synchronised = false;

  constructor(private readonly parts: NodeParts) {
    const { release, world, id, folder } = parts;
    const random = world.random.fork();
    const process = (this.process = new release.SimulatedProcess(world.schedule, 0));
    process.wallOffset = WALL_OFFSET_MS + parts.clockErrorMs;
    const network = { carry: (_: NodeId, ...packet: Parameters<NodeParts['send']>) => parts.send(...packet) };
    this.id = id;
    this.socket = new release.Socket(id, process, network as SimulatedCluster['network']);
    this.plugins = release.withClassicPlugins([release.locksPlugin, ...parts.engines]);
    this.configuration = this.configure();
    const storage = folder ?? new release.SimulatedDisk(id, random);
    const log = loggerOf((level, line, fields) =>
      parts.log([level, line, fields?.['code']].join(' ').trim()),
    );
    const { provides } = release.storesPlugin(storage, process, new Map());
    const own = { name: 'simulation', plugin: { ...release.simulatedPlugin(this.socket), provides } };
    const ignore = (): void => undefined;
    this.executive = new release.Executive(this.configuration, [own, ...this.plugins].map(release.loaded), {
      ...{ clock: process, timers: process, random, storage, uid: 0, listener: undefined },
      volatile: folder === undefined,
      ringIds: folder
        ? new release.StoredRingId(folder, id, log)
        : release.ringIdsFromClock(() => process.wall()),
      hostPorts: new Map<symbol, unknown>([
        [TestHost, true],
        [TimeLimits, () => NO_LIMIT],
      ]),
      recentLog: new release.RecentLines(process),
      logs: () => log,
      observer: {
        ...{ received: ignore, expired: ignore, state: ignore },
        ...{ originated: ignore, stable: ignore, delivered: ignore },
        configuration: ({ members }) => void ([this.members, this.synchronised] = [members, false]),
        synchronised: () => void (this.synchronised = true),
      },
      ...parts.ports,
    });
  }

  /** The members of the ring if it has quorum and the state, and otherwise none. */
  get quorate(): readonly NodeId[] {
    return this.synchronised && this.key('ready') === 1 ? this.members : [];
  }

  /** Returns a key below `runtime.state`. */
  key(name: string): unknown {
    return this.executive.database.get(`runtime.state.${name}`)?.value;
  }

  connect(service: number): SimulatedClient {
    const { release } = this.parts;
    const ended = (): void => void this.clients.delete(client);
    const client = new release.SimulatedClient(this.process, this.socket.router, service, ended);
    if (client.connected) this.clients.add(client);
    return client;
  }

  /** Puts the present nodelist into force. */
  reload(): void {
    const reload = planReload(this.configuration, this.configure(), this.executive.database);
    this.executive.reload(reload);
    this.configuration = reload.configuration;
  }

  /** @param goodbye whether a companion process tells the others */
  end(goodbye: boolean): void {
    this.process.kill();
    this.parts.folder?.losePower();
    if (goodbye) for (const say of this.socket.companions.values()) say();
    for (const client of [...this.clients]) client.lost();
  }

  private configure(): Configuration {
    const { release, id, size } = this.parts;
    const listed = this.parts.listed();
    const nodelist = Object.fromEntries(listed.map((each) => [each, { quorum_votes: Number(each <= size) }]));
    return release.configure(id, listed, SETTINGS, this.plugins, { transport: 'sim', links: 1, nodelist });
  }
}

function finish(work: () => void): boolean {
  work();
  return true;
}
