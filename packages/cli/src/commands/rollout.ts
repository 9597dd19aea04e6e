import { setTimeout as sleep } from 'node:timers/promises';
import { Args, columns, Command, Flags, paint, printable } from '@coterie/cli-kit';
import type { NodeReport } from '../rollout/walk.js';
import { usage } from '../usage.js';

/** ssh may pass a host name to a shell, as in a ProxyCommand. */
const HOST = /^(?!-)(?!.*@-)[\w.@:%/[\]-]+$/;
const PACKAGE = /^(@[\w.-]+\/)?\w[\w.-]*$/;

interface Answer {
  readonly nodes: readonly NodeReport[];
  readonly warnings: readonly string[];
  readonly error?: { readonly code: string; readonly message: string };
}

export default class Rollout extends Command {
  static override summary = 'Install plugins on all nodes over ssh, and restart one node at a time';
  static override description =
    'Without plugins, the command only restarts the nodes. It stops a node only if the other ready nodes have quorum without it, and continues when the node has been ready for ten seconds. If the daemon exits, stored rows do not fit, a handler reports a new bug or the timeout passes, the nodes go back to their earlier plugins. Repeat the command to resume it: it skips the nodes that run these tarballs already. The login on each host must be root, run the daemon, or be allowed to use sudo without a password. The exit code is 1 unless every node ends up ready with the change.';
  static override usage =
    'rollout [PLUGINS...] --hosts HOST,... [--remove NAME]... [--project FOLDER] [--timeout SECONDS] [--force] [--ignore-scripts] [--json]';
  static override examples = [
    '<%= config.bin %> rollout ./stock-2.0.0.tgz --hosts n1,n2,n3',
    '<%= config.bin %> rollout --hosts n1,n2,n3',
    '<%= config.bin %> rollout @acme/tracing@2 --hosts admin@n1,admin@n2,admin@n3 --project /opt/shop',
  ];
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    plugins: Args.string({
      description: 'Tarballs, or package names with or without a version',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    hosts: Flags.string({
      summary: 'All nodes of the cluster as you would name them to ssh, separated by commas',
      helpValue: 'HOST,...',
      required: true,
    }),
    remove: Flags.string({
      summary: 'Package to remove from all nodes; repeat the flag for each package',
      helpValue: 'NAME',
      multiple: true,
      multipleNonGreedy: true,
    }),
    project: Flags.string({ summary: 'Folder of a generated daemon on the nodes', helpValue: 'FOLDER' }),
    timeout: Flags.integer({
      summary: 'Seconds that a node has for its installation, and again for becoming ready',
      helpValue: 'SECONDS',
      default: 600,
      min: 1,
      max: 86_400,
    }),
    force: Flags.boolean({ summary: 'Stop a node even if the cluster cannot serve without it' }),
    'ignore-scripts': Flags.boolean({ summary: 'Do not run the install scripts of packages' }),
  };

  async run(): Promise<Answer> {
    const { argv, flags } = await this.parse(Rollout);
    const { remove = [], project, force } = flags;
    const hosts = flags.hosts.split(',');
    const wrong = hosts.find((host, index) => !HOST.test(host) || hosts.indexOf(host) < index);
    if (wrong !== undefined) throw usage(`"${wrong}" in --hosts is no host name, or is named twice`);
    for (const name of remove)
      if (!PACKAGE.test(name)) throw usage(`--remove takes the name of a package, not "${name}"`);
    if (project !== undefined && !/^\/[^\n]*$/.test(project))
      throw usage('--project takes the absolute path of the folder on the nodes');
    const { tarballsOf } = await import('../rollout/tarballs.js');
    const { Session, ssh } = await import('../rollout/session.js');
    const { Walk } = await import('../rollout/walk.js');
    const options = {
      remove,
      force,
      ignoreScripts: flags['ignore-scripts'],
      timeout: flags.timeout * 1000,
    };
    const change = { ...options, tarballs: tarballsOf(argv as string[], options) };
    const say = (line: string): void =>
      void (this.jsonEnabled() ? process.stderr : process.stdout).write(`${printableLines(line)}\n`);
    process.once('SIGINT', () => {
      say(
        'Interrupted. A node finishes or undoes its step alone, so the nodes may run different plugins. Repeat the command to resume.',
      );
      process.exit(130);
    });
    const walk = new Walk(change, { connect: (host) => new Session(host, ssh(host, project)), say, sleep });
    const { nodes, problems, warnings } = await walk.run(hosts).catch((error: Error) => {
      throw Object.assign(error, { message: printableLines(error.message) });
    });
    this.log(['', ...columns([['HOST', 'NODE', 'PLUGINS', 'STATE'], ...nodes.map(rowOf)], '')].join('\n'));
    for (const warning of warnings) this.log(paint.warn(`warning: ${printable(warning)}`));
    if (problems.length === 0) return { nodes, warnings };
    const error = { code: 'COTERIE_E_ROLLOUT', message: problems.join('\n') };
    if (!this.jsonEnabled())
      process.stderr.write(`\n${paint.bad(error.code)}: ${printableLines(error.message)}\n`);
    process.exitCode = 1;
    return { nodes, warnings, error };
  }
}

function rowOf({ host, node, state, waiting, onTrial, plugins }: NodeReport): string[] {
  const versions = Object.entries(plugins).map(([name, version]) => `${name}@${version}`);
  const condition = `${state}${onTrial ? ', on trial' : ''}${waiting === undefined ? '' : `: ${waiting}`}`;
  return [host, `${node ?? '-'}`, versions.join(' ') || '-', condition].map((cell) => printable(cell));
}

function printableLines(text: string): string {
  return text
    .split('\n')
    .map((line) => printable(line))
    .join('\n');
}
