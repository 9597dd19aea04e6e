import {
  declarationsOf,
  FileEditor,
  formatProblem,
  protectionOf,
  readConfiguration,
  reviewReload,
  secretSections,
  type Configuration,
  type ReviewedReload,
} from '@coterie/config';
import { attempt, value, type ConfigurationFile, type Logger, type ReloadReport } from '@coterie/contract';
import type { Logging } from '@coterie/platform';
import type { Executive } from '../executive.js';
import type { PluginPlan } from '../plugins/plan.js';
import { failureOf } from '../plugins/thrown.js';
import type { CommandLine } from './command-line.js';
import { readPlugins } from './installation.js';
import { KEY_FINGERPRINT, keyFingerprint } from './key-fingerprint.js';
import { logFileProblems } from './places.js';

/** The corosync.conf of a running daemon. */
export class DaemonConfigurationFile implements ConfigurationFile {
  readonly editor: FileEditor;
  private executive: Executive | undefined;
  private readonly log: Logger;
  /** The last reload, which may still be running. */
  private last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly line: CommandLine,
    private readonly plan: PluginPlan,
    /** The configuration that is in force. */
    private configuration: Configuration,
    private readonly logging: Logging,
  ) {
    this.log = logging.logs('main');
    const daemon = {
      inForce: () => this.configuration,
      check: (text: string) => this.check(undefined, text),
      reload: () => this.reload(),
    };
    this.editor = new FileEditor(line.config, daemon, this.log);
  }

  /** Sets the executive to reload. */
  attach(executive: Executive): void {
    this.executive = executive;
    // `coterie doctor` and `coterie plugins add` check the same file.
    const { config, node, project } = this.line;
    executive.database.set('runtime.daemon.project', value.string(project));
    executive.database.set('runtime.daemon.config_file', value.string(config));
    if (node !== undefined) executive.database.set('runtime.daemon.node', value.string(node));
    this.showKey();
  }

  async check(challenge?: string, text?: string): Promise<ReloadReport> {
    const { reload, report } = await this.load(text);
    if (reload === undefined) return report;
    const { configuration } = reload;
    const protection = challenge === undefined ? undefined : protectionOf(configuration, challenge);
    configuration.key?.wipe();
    // A log file that is in use stays, even if its disk has failed since.
    const { toLogfile, logfile } = this.configuration.logging;
    const moved = !toLogfile || logfile !== configuration.logging.logfile;
    const faults = this.executive?.validate(configuration) ?? [];
    const errors = [...(moved ? logFileProblems(configuration) : []), ...faults].map(formatProblem);
    if (errors.length > 0) return { ...report, changed: [], errors };
    return protection === undefined ? report : { ...report, protection };
  }

  /** Reloads are serialised. Resolving names can take long, and the version of the file that was read last must win. */
  reload(): Promise<ReloadReport> {
    const next = this.last.then(() => this.readAndApply());
    this.last = next.catch(() => undefined);
    return next;
  }

  reopenLogs(): void {
    this.logging.open();
  }

  private async readAndApply(): Promise<ReloadReport> {
    const failure = failureOf(() => this.reopenLogs());
    // The new configuration may name a better file.
    if (failure !== undefined) this.log.warn(failure);
    const { reload, report } = await this.load();
    for (const warning of report.warnings) this.log.warn(warning);
    for (const error of report.errors) this.log.error(error);
    if (reload === undefined) {
      this.log.error(`${this.line.config} has errors, so the daemon keeps its old configuration`);
      this.executive?.database.set(
        'config.reload_error_message',
        value.string(report.errors.join('; ').slice(0, 1000)),
      );
      return report;
    }
    this.logging.open(reload.configuration.logging);
    this.configuration = reload.configuration;
    this.executive?.reload(reload);
    this.showKey();
    this.editor.reloaded();
    return report;
  }

  private showKey(): void {
    const fingerprint = keyFingerprint(this.configuration);
    if (fingerprint === undefined) this.executive?.database.delete(KEY_FINGERPRINT);
    else this.executive?.database.set(KEY_FINGERPRINT, value.string(fingerprint));
  }

  /** A plugin is installed and configured before the restart that runs it. Only a new section is worth the search. */
  private pendingSecrets(): (section: string) => boolean {
    const known = new Set(Array.from(this.configuration.keys.keys(), (key) => key.split('.', 1)[0]));
    let pending: readonly string[] | undefined;
    return (section) => {
      if (known.has(section)) return false;
      pending ??= attempt(() => secretSections(declarationsOf(readPlugins(this.line)))) ?? [];
      return pending.includes(section);
    };
  }

  private async load(text?: string): Promise<ReviewedReload> {
    const loaded = await readConfiguration(this.line, this.plan, false, {
      purpose: 'reload',
      withholds: this.pendingSecrets(),
      running: this.configuration.local.nodeId,
      ...(text === undefined ? {} : { text }),
    });
    return reviewReload(this.configuration, loaded, this.executive?.database);
  }
}
