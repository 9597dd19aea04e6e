import { resolve } from 'node:path';
import { DaemonCommand, type Examined, type Finding, paint, printable, unlessHung } from '@coterie/cli-kit';
import { machineService, outputWritten, withCause } from '@coterie/cli-kit/internal';
import type { Configuration, Problem } from '@coterie/config';
import type { PluginPlan } from '@coterie/core';
import { CoterieError } from '@coterie/sdk';
import { defaultRunDir } from '@coterie/sdk/client';
import { describeError } from '@coterie/sdk/host';
import { defaultStateDir } from '@coterie/sdk/internal';
import { Flags } from '@oclif/core';
import { withOwnAddresses } from '../doctor/addresses.js';
import * as checks from '../doctor/checks.js';
import { checkClusterPlugins } from '../doctor/cluster-plugins.js';
import { configurationOf } from '../doctor/configuration-file.js';
import { checkDeadDaemon } from '../doctor/dead-daemon.js';
import { checkLinks } from '../doctor/links.js';
import { thisMachine } from '../doctor/machine.js';
import { checkKey, checkStateFolder } from '../doctor/node-files.js';
import { checkCommands, pluginChecks } from '../doctor/plugin-checks.js';
import { distrustOf } from '../plugins/commands.js';
import { installedPlugins } from '../plugins/installed.js';
import { planOf, pluginProject, projectFlag } from '../plugins/project.js';
import { findings } from '../status/findings.js';
import { nodeTable } from '../status/node-table.js';
import { versionNotices, type Notice } from '../status/notices.js';
import { readStatusKeys } from '../status/read-status-keys.js';
import { lacksPlugin, ringStatus } from '../status/ring.js';
import type { Keys } from '../status/keys.js';
import { snapshot } from '../status/read-snapshot.js';
import type { LinkStatus, Snapshot } from '../status/snapshot.js';

const OF_A_RUNNING_DAEMON: readonly string[] = [
  'COTERIE_E_CLIENT_TIMEOUT',
  'COTERIE_E_IPC_DESCRIPTORS',
  'COTERIE_E_IPC_SOCKET',
];

interface Result {
  examined: Examined[];
  notices: Notice[];
  links: readonly LinkStatus[];
}

export default class Doctor extends DaemonCommand {
  static override summary = 'Diagnose the plugins, configuration, machine and daemon, and suggest fixes';
  static override description =
    'Checks the installed plugins, corosync.conf, the key, the state folder, the daemon and this machine (MTU, multicast, socket buffers, shared memory, clock and firewall). It also runs the checks that plugins provide. For a member, it checks the machine and the running node. The exit code is 1 if the command finds errors, such as a daemon that has died.';
  static override enableJsonFlag = true;
  static override flags = {
    config: Flags.string({
      char: 'c',
      summary:
        "Configuration file. By default, the command uses the first of these that exists: the project's file, the development cluster's file, the running daemon's file, and this machine's file in /etc",
      helpValue: 'FILE',
    }),
    name: Flags.string({
      summary:
        'Run the checks for this node of the nodelist; default: the node whose address belongs to this machine',
      helpValue: 'NODE',
    }),
    project: projectFlag(),
  };
  protected override readOnly = true;

  async run(): Promise<Result> {
    const { flags } = await this.parse(Doctor);
    const project = pluginProject(flags.project);
    const examined: Examined[] = [];
    const examine = (area: string, found: readonly Finding[], shown = found): void => {
      examined.push({ area, findings: found });
      this.show(area, shown);
    };

    const runDir = this.runDir(flags);
    const daemon = await readDaemon(runDir);
    if (daemon.now !== undefined) daemon.found.push(...(await checkClusterPlugins(runDir, daemon.now)));
    // A member has the options of its program in place of a project's plugins and corosync.conf.
    if (daemon.now?.embedded && !flags.config && !flags.project) {
      examine('socket buffers', checks.checkBuffers(thisMachine));
      examine('clock', checks.checkClock(thisMachine));
      examine('member', daemon.found);
      return this.conclude(examined, daemon.now);
    }

    const plan = await planOf(project);
    const { plugins, problems } = await installedPlugins(plan);
    examine('plugins', [
      ...problems.map(({ severity, message, code, remedy }) => ({
        severity,
        what: `${message} [${code}]`,
        hint: remedy,
      })),
      ...(await checkCommands(project)),
    ]);
    examine('native parts', checks.checkAddons(plugins, thisMachine));

    const { file, node } = flags.config
      ? { file: resolve(flags.config) }
      : configurationOf(project, flags.node, daemon.keys);
    const { configuration, found, shown } = await readFile(file, project, plan, flags.name ?? node);
    examine(file, found, shown);
    if (configuration !== undefined) {
      examine('MTU', checks.checkMtu(configuration, thisMachine));
      if (checks.isKnet(configuration.transportSettings))
        examine('links', checkLinks(configuration, thisMachine));
    }
    const distrust = flags.project === undefined ? distrustOf(project) : undefined;
    const redact = configuration?.secrets.redactor.text ?? String;
    for await (const { area, findings } of pluginChecks(plan, configuration, runDir, distrust))
      examine(
        area,
        findings.map((each) => ({ ...each, what: redact(each.what), hint: redact(each.hint) })),
      );
    if (configuration !== undefined) {
      examine('multicast', await checks.checkMulticast(configuration, thisMachine));
      examine('firewall', checks.checkFirewall(configuration, thisMachine));
    }
    if (configuration?.capabilities.protocol !== 'tcp')
      examine('socket buffers', checks.checkBuffers(thisMachine));
    examine('shared memory', checks.checkSharedMemory(thisMachine));
    examine('clock', checks.checkClock(thisMachine));
    if (daemon.keys !== undefined) {
      const text = (name: string): string | undefined => daemon.keys?.get(name)?.value.toString();
      examine('locked memory', checks.checkLockedCode(text('runtime.memory.unlocked')));
      examine('priority', checks.checkRealtime(text('runtime.daemon.realtime_refused')));
      const key = text('runtime.ring.key_fingerprint');
      if (configuration !== undefined && key !== undefined)
        examine('key', await checkKey(configuration, key));
    }
    if (configuration !== undefined && daemon.now === undefined) {
      const folder = configuration.system.stateDir ?? machineService()?.stateDir ?? defaultStateDir();
      examine('state folder', await checkStateFolder(folder));
    }
    examine('daemon', daemon.found);
    return this.conclude(examined, daemon.now);
  }

  private conclude(examined: Examined[], now: Snapshot | undefined): Result {
    const notices = now === undefined ? [] : versionNotices(now);
    for (const { what, hint } of notices)
      this.log(`notice   ${printable(what)}\n         ${printable(hint)}`);
    const links = now?.links ?? [];
    if (now && links.some(({ peer }) => peer !== undefined))
      for (const line of nodeTable(now)) this.log(`       ${line}`);
    if (examined.some((each) => each.findings.some(({ severity }) => severity === 'error')))
      process.exitCode = 1;
    // The check of a plugin may have left a socket or a timer open.
    setTimeout(() => void outputWritten().then(() => process.exit()), 100).unref();
    return { examined, notices, links };
  }

  private show(area: string, found: readonly Finding[]): void {
    if (found.length === 0) this.log(`${paint.good('ok')}       ${printable(area)}`);
    for (const { severity, what, hint } of found) {
      const mark = severity === 'error' ? paint.bad('error') + '    ' : paint.warn('warning') + '  ';
      this.log(`${mark}${printable(area)}: ${printable(what)}\n         ${printable(hint)}`);
    }
  }
}

async function readDaemon(runDir: string): Promise<{ now?: Snapshot; keys?: Keys; found: Finding[] }> {
  try {
    return await unlessHung(runDir, async () => {
      const keys = await readStatusKeys(runDir);
      const now = snapshot(keys, await ringStatus(runDir, keys));
      return { now, keys, found: findings(now) };
    });
  } catch (thrown) {
    const error = withCause(thrown, runDir);
    if (!(error instanceof CoterieError)) throw error;
    return { found: [whyUnread(error, runDir)] };
  }
}

function whyUnread(error: CoterieError, runDir: string): Finding {
  const { code, message } = error;
  const what = `${message} [${code}]`;
  const warning = (hint: string): Finding => ({ severity: 'warning', what, hint });
  if (lacksPlugin(error))
    return warning('Install that plugin so that this command can also examine the running daemon.');
  if (OF_A_RUNNING_DAEMON.includes(code)) return { severity: 'error', what, hint: remedyOf(code) };
  if (code !== 'COTERIE_E_CLIENT_ABSENT') return warning(remedyOf(code));
  return checkDeadDaemon(runDir, unitOf(runDir), thisMachine) ?? warning('Start coteried on this machine.');
}

function unitOf(runDir: string): string | undefined {
  const service = machineService();
  // While the system's daemon has no socket, the commands of other users than root fall back on their own run folder.
  const isDefault = runDir === defaultRunDir() && !process.env['COTERIE_RUN_DIR'];
  return isDefault || runDir === service?.runDir ? service?.unit : undefined;
}

async function readFile(
  file: string,
  project: string,
  plan: PluginPlan,
  node: string | undefined,
): Promise<{ configuration: Configuration | undefined; found: Finding[]; shown?: Finding[] }> {
  // "--help" imports every command, and would be slow with the executive.
  const { formatProblem, readConfiguration } = await import('@coterie/config');
  try {
    const { configuration, problems } = await readConfiguration({ config: file, project, node }, plan);
    const found = problems.map((problem): Finding => ({
      severity: problem.severity,
      what: formatProblem(problem),
      hint: remedyOf(problem.code),
    }));
    const shown = problems.map((problem, i) => ({ ...found[i]!, what: withinFile(problem, file) }));
    return { configuration: configuration && (await withOwnAddresses(configuration)), found, shown };
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    const found: Finding = { severity: 'error', what: error.message, hint: remedyOf(error.code) };
    return { configuration: undefined, found: [found] };
  }
}

/** Describes a problem for a line that already has its severity and the path of the checked file. */
function withinFile({ file, line, message, code }: Problem, checked: string): string {
  return `${file === checked ? '' : `${file}: `}${line > 0 ? `line ${line}: ` : ''}${message} [${code}]`;
}

function remedyOf(code: string): string {
  return describeError(code)?.remedy ?? '';
}
