import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { interruption } from '@coterie/cli-kit';
import { projectAt, workFolder } from '@coterie/cli-kit/internal';
import { CoterieError } from '@coterie/sdk';
import { Args, Command, Flags } from '@oclif/core';
import { ADDRESS } from '../dev/corosync-conf.js';
import { DevCluster, type DevPlan } from '../dev/dev-cluster.js';
import type { NodeProcess } from '../dev/node-process.js';
import { reservePorts } from '../dev/ports.js';
import { Demo } from '../dev/demo.js';
import { checkPackageJson } from '../plugins/package-json.js';
import { planOf, pluginProject } from '../plugins/project.js';
import { usage } from '../usage.js';

/** Number of log lines that an error shows. */
const LOG_LINES = 5;
/** Milliseconds before a node that has ended starts again. Meanwhile the user can look at the ring without it. */
const RESTART_DELAY = 10_000;

export default class Dev extends Command {
  static override summary = 'Run a development cluster on this machine and show its activity';
  static override description =
    "Each node is a daemon on 127.0.0.1. What the daemons run depends on the project in or above the current folder. If the project is a daemon, they run its plugins. If it is a plugin, they run that plugin. If it is an ordinary program, they run the engines that its modules define and export, but only if you pass --watch. Outside a project, they run the plugins that are installed together with the coterie command. The daemons use the sections for engines and services from the project's corosync.conf. They ignore the quorum section, and use the sam section only with --sam. The cluster runs until you press Ctrl-C, and leaves no processes behind.";
  static override examples = ['<%= config.bin %> dev', '<%= config.bin %> dev --watch my-engine'];
  static override args = {
    folder: Args.string({
      description: 'Folder of a daemon, a plugin or a program with engines; default: the current project',
    }),
  };
  static override flags = {
    watch: Flags.boolean({
      summary:
        'Install missing dependencies, then rebuild, restart and show any errors whenever you save a source file, a JSON file or corosync.conf in the project',
      exclusive: ['exit-after-demo'],
    }),
    nodes: Flags.integer({ summary: 'Number of nodes', default: 3, min: 1, max: 16 }),
    'base-port': Flags.integer({
      summary: 'Port of the first node; the other nodes use the following ports',
      min: 1,
      max: 65_500,
    }),
    transport: Flags.string({
      summary: 'Name of an installed transport; default: udpu, or knet for several links or encryption',
    }),
    links: Flags.integer({ summary: 'Number of links between two nodes', default: 1, min: 1, max: 8 }),
    encrypt: Flags.boolean({ summary: 'Encrypt the packets with a new key' }),
    sam: Flags.boolean({
      summary:
        "Run the programs in the project's sam section. A singleton runs on one node, and every other program runs on each node",
    }),
    demo: Flags.boolean({
      summary: 'Demonstrate a process group and the failure of a node',
      default: true,
      allowNo: true,
    }),
    'exit-after-demo': Flags.boolean({ summary: 'Stop the cluster after the demonstration' }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Dev);
    const interrupted = interruption();
    const ended = once(interrupted, 'abort');
    let onDeath: (node: NodeProcess, how: string) => void = () => undefined;
    const failed = new Promise<never>((_, reject) => {
      onDeath = (node, how) => reject(deathError(node, how));
    });
    failed.catch(() => undefined);

    // "--help" imports every command, and would be slow with the executive.
    const { compositionOf } = await import('../dev/composition.js');
    const project = projectAt(process.cwd());
    const folder = args.folder === undefined ? project : projectIn(args.folder);
    checkPackageJson(folder);
    const composition = compositionOf(folder, workFolder(project), flags.watch);
    const { nodes, links, encrypt } = flags;
    const isPlain = links === 1 && !encrypt;
    const transport = flags.transport ?? (isPlain ? undefined : 'knet');
    const plugins = composition.daemon ?? pluginProject(args.folder);
    const { installedIn } = await import('../dev/installed.js');
    const plan: DevPlan = {
      transport,
      nodes,
      links,
      encrypt,
      plugins,
      programFolder: flags.sam ? folder : undefined,
      installed: () => installedIn(plugins, folder, flags.sam),
    };
    if (!isPlain && flags.transport !== undefined) await checkTransport(flags.transport, plan);
    const ports = await reservePorts(ADDRESS, plan.nodes * plan.links, flags['base-port']);
    const cluster = new DevCluster(project, ports, plan, (node, how) => onDeath(node, how));
    if (flags.watch) {
      const { DevLoop } = await import('../dev/dev-loop.js');
      const print = (line: string): void => this.log(line);
      const loop = new DevLoop({ folder, composition, print, revive: (...death) => this.restart(...death) });
      onDeath = (node, how) => loop.died(node, how);
      return loop.run(cluster, interrupted).finally(() => cluster.stop());
    }
    const demo = new Demo(cluster, (line) => this.log(line));
    try {
      this.log(`The cluster uses the configuration ${cluster.configuration}`);
      composition.compose();
      cluster.start();
      await Promise.race([this.show(demo, cluster, flags.demo), failed, ended]);
      if (flags['exit-after-demo'] || interrupted.aborted) return;
      onDeath = (node, how) => this.restart(node, how, interrupted);
      await demo.follow();
      this.showCommands(demo, flags.nodes > 1);
      await ended;
    } finally {
      onDeath = () => undefined;
      await demo.close();
      this.log('\nStopping the nodes.');
      await cluster.stop();
    }
  }

  private async show(demo: Demo, { installed }: DevCluster, whole: boolean): Promise<void> {
    await demo.showRing();
    if (!whole) return;
    if (!installed?.has('cpg@1')) return this.log('The demonstration needs the plugin @coterie/engine-cpg.');
    await demo.showGroup();
    await demo.showFailure();
  }

  private showCommands(demo: Demo, several: boolean): void {
    demo.title('The cluster stays up; Ctrl-C ends it. From a second terminal:');
    for (const [command, what] of [
      ['npx coterie status', `problems, ring and votes${several ? ' (--node 2: as node 2 sees them)' : ''}`],
      ['npx coterie quorum status', 'the votes'],
      ['npx coterie groups', 'process groups and their members'],
      ['npx coterie cpg listen chat', 'join a group and print its messages'],
      ['npx coterie cpg send chat hello', 'send a message to that group'],
      ['kill -9 PROCESS', `kill a node, which starts again after ${RESTART_DELAY / 1000} s`],
    ] as const) {
      this.log(`  ${command.padEnd(32)} ${what}`);
    }
    this.log('');
  }

  private restart(node: NodeProcess, how: string, interrupted: AbortSignal): void {
    this.log(`  node ${node.place.nodeId} has ended (${how}); it starts again in ${RESTART_DELAY / 1000} s`);
    const timer = setTimeout(() => {
      node.start();
      this.log(`  node ${node.place.nodeId} starts again, process ${node.pid}`);
    }, RESTART_DELAY);
    interrupted.addEventListener('abort', () => clearTimeout(timer), { once: true });
  }
}

/** @throws CoterieError COTERIE_E_USAGE */
function projectIn(folder: string): string {
  if (existsSync(join(folder, 'package.json'))) return resolve(folder);
  throw usage(`${resolve(folder)} has no package.json: name the folder of a daemon or of a plugin`);
}

/** @throws CoterieError COTERIE_E_USAGE if the transport does not declare this many links, or encryption */
async function checkTransport(transport: string, { links, encrypt, plugins }: DevPlan): Promise<void> {
  const { declarationsOf, transportNamed } = await import('@coterie/config');
  const declarations = declarationsOf(await planOf(plugins));
  const can = transportNamed(transport, declarations);
  // The daemons report a transport that is not installed.
  if (!declarations.transports.includes(transport) || (links <= can.links && (!encrypt || can.encryption)))
    return;
  const has = `${can.links === 1 ? 'one link' : `${can.links} links`}${can.encryption ? '' : ' and no encryption'}`;
  throw usage(`transport ${transport} has ${has}: remove --transport, or write --transport knet`);
}

function deathError(node: NodeProcess, how: string): CoterieError {
  const { nodeId, log } = node.place;
  const lines = node.lastLogLines(LOG_LINES).map((line) => `\n  ${line}`);
  return new CoterieError(
    'COTERIE_E_DEV_NODE',
    `node ${nodeId} has ended (${how}); its log ${log} ends with${lines.join('')}`,
  );
}
