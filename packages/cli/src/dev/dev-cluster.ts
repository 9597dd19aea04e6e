import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { claim, workFolder } from '@coterie/cli-kit/internal';
import { writeKey } from 'create-coterie';
import { makeFolderSync } from '@coterie/sdk/internal';
import { corosyncConf } from './corosync-conf.js';
import type { Installed } from './installed.js';
import { NodeProcess, type NodePlace } from './node-process.js';
import type { Ports } from './ports.js';
import { Spares } from './spares.js';

/** Milliseconds that a daemon may take to leave the ring before it is killed. */
const LEAVE_TIMEOUT = 4_000;
/** sam kills its programs after 90 s. They would outlive a daemon that is killed earlier. */
const PROGRAMS_TIMEOUT = 90_000;

export interface DevPlan {
  /** If this is undefined, an installed transport without encryption is used. */
  readonly transport: string | undefined;
  readonly nodes: number;
  /** Number of links between two nodes. */
  readonly links: number;
  readonly encrypt: boolean;
  /** The project whose plugins the daemons have. */
  readonly plugins: string;
  /** Reads that project anew. */
  installed(): Installed;
  /** The working directory of sam's programs. Undefined if they do not run. */
  readonly programFolder: string | undefined;
}

/** The development cluster of a project. Each of its daemons has its own ports, run folder and state folder. */
export class DevCluster {
  readonly configuration: string;
  readonly nodes: readonly NodeProcess[];
  readonly spares = new Spares();
  /** The plugins of the last start. */
  installed: Installed | undefined;
  private readonly key: string | undefined;
  private readonly runs: string;
  private readonly release: () => void;

  /**
   * Claims the project, but starts no daemon.
   * @param ports one for each node and link, beginning with those of link 0
   * @param onDeath called when a daemon ends by itself
   * @throws CoterieError COTERIE_E_DEV_RUNNING
   */
  constructor(
    project: string,
    private readonly ports: Ports,
    private readonly plan: DevPlan,
    onDeath: (node: NodeProcess, how: string) => void,
  ) {
    const { nodes, links, encrypt, plugins } = plan;
    const work = workFolder(project);
    this.configuration = join(work, 'corosync.conf');
    // The path of a socket has at most about a hundred characters, so the run folders cannot be in the project.
    this.runs = mkdtempSync(join(tmpdir(), 'coterie-'));
    const places = Array.from({ length: nodes }, (_, i): NodePlace => {
      const nodeId = i + 1;
      const folder = join(work, `node-${nodeId}`);
      const runDir = join(this.runs, `${nodeId}`);
      const perLink = Array.from({ length: links }, (_, link) => ports.numbers[link * nodes + i] ?? 0);
      return {
        nodeId,
        ports: perLink,
        runDir,
        cwd: plan.programFolder ?? plugins,
        stateDir: join(folder, 'state'),
        log: join(folder, 'coteried.log'),
      };
    });
    try {
      this.release = claim(project, {
        pid: process.pid,
        runs: this.runs,
        configuration: this.configuration,
        nodes: places.map(({ nodeId, runDir }) => ({ nodeId, runDir })),
      });
    } catch (error) {
      rmSync(this.runs, { recursive: true, force: true });
      throw error;
    }
    forgetLargerCluster(work, nodes);
    for (const { log } of places) {
      makeFolderSync(join(log, '..'));
      rmSync(log, { force: true });
    }
    const key = (this.key = encrypt ? join(work, 'authkey') : undefined);
    if (key !== undefined) {
      rmSync(key, { force: true });
      writeKey(key);
    }
    this.nodes = places.map(
      (place) => new NodeProcess(place, plugins, this.configuration, this.spares, onDeath),
    );
  }

  /** Whether the daemons have a plugin that reports their ring. */
  get showsRing(): boolean {
    return ['quorum@1', 'cpg@1'].some((capability) => this.installed?.has(capability));
  }

  /** Writes the configuration for the plugins that are installed now, and starts the daemons. */
  start(): void {
    const { has, plainTransport, sections, ownPlugins } = (this.installed = this.plan.installed());
    const places = this.nodes.map(({ place }) => place);
    const options = {
      transport: this.plan.transport ?? plainTransport,
      key: this.key,
      hasQuorum: has('quorum@1'),
      sections,
    };
    writeFileSync(this.configuration, corosyncConf(places, options, storedEngines(places)), { mode: 0o600 });
    for (const node of this.nodes) node.start(ownPlugins);
  }

  /** Ends all daemons for a restart. */
  async halt(): Promise<void> {
    if (this.plan.programFolder !== undefined) return this.leave();
    // Nodes that leave one after the other would each wait for a new ring, and warn of the lost quorum.
    await Promise.all(this.nodes.map((node) => node.kill()));
  }

  /** Ends all daemons after they have left the ring, and removes the run folders. */
  async stop(): Promise<void> {
    await Promise.all([this.leave(), this.spares.close()]);
    this.release();
    this.ports.release();
    rmSync(this.runs, { recursive: true, force: true });
  }

  private async leave(): Promise<void> {
    const timeout = LEAVE_TIMEOUT + (this.plan.programFolder === undefined ? 0 : PROGRAMS_TIMEOUT);
    await Promise.all(this.nodes.map((node) => node.leave(timeout)));
  }
}

function storedEngines(places: readonly NodePlace[]): readonly string[] {
  const files = places.flatMap(({ stateDir }) => (existsSync(stateDir) ? readdirSync(stateDir) : []));
  return [...new Set(files.flatMap((file) => /^([\w-]+)_\d+\.store$/.exec(file)?.[1] ?? []))];
}

/** Nodes that remember more voters than there are now would wait for the others, which never start. */
function forgetLargerCluster(work: string, nodes: number): void {
  const standingsOf = (node: number): string[] => {
    const folder = join(work, `node-${node}`, 'state');
    const names = existsSync(folder) ? readdirSync(folder) : [];
    return names.filter((name) => name.endsWith('.standing')).map((name) => join(folder, name));
  };
  if (standingsOf(nodes + 1).length === 0) return;
  for (let node = 1; existsSync(join(work, `node-${node}`)); node++)
    for (const file of standingsOf(node)) rmSync(file);
}
