import { setTimeout } from 'node:timers/promises';
import { Command, DaemonCommand, Flags, interruption, paint, printable, readerGone } from '@coterie/cli-kit';
import { runDirOf } from '@coterie/cli-kit/internal';
import { HistoryClient } from '@coterie/engine-history/client';
import { localTime, missingText, nodeNames, type Missing } from '@coterie/engine-history/internal/cli';
import { CoterieError, type NodeId } from '@coterie/sdk';
import { printableJson } from '@coterie/sdk/portable';
import { ClusterLog } from '../logs/cluster-log.js';
import { severities, type LogEntry, type Severity } from '../logs/entry.js';

/** The lines that are shown at first. */
const LINES = 100;
/** Milliseconds between two looks for new lines. */
const PAUSE = 1000;
/** After this many looks, nodes that have come back are found. */
const LOOKS = 5;
/** Milliseconds to wait for a daemon that starts again: until the user ends the command. */
const ALWAYS = 2 ** 31;

const colours: Partial<Record<Severity, (text: string) => string>> = {
  error: paint.bad,
  warning: paint.warn,
};

export default class Logs extends Command {
  static override summary = 'Show the recent log lines of all nodes, merged by time';
  static override description =
    "Each daemon keeps its most recent log lines in memory, regardless of the logging section in corosync.conf. The command reads only these lines, so it cannot show lines from before a daemon's last start.";
  static override enableJsonFlag = true;
  static override examples = [
    '<%= config.bin %> logs --follow',
    '<%= config.bin %> logs --severity warning --node node-2 --node 3',
  ];
  static override flags = {
    'run-dir': DaemonCommand.baseFlags['run-dir'],
    follow: Flags.boolean({ char: 'f', summary: 'Follow new lines until Ctrl-C' }),
    node: Flags.string({
      summary: 'Show only the lines from this node; can be repeated',
      helpValue: 'ID|NAME',
      multiple: true,
    }),
    severity: Flags.option({ options: severities })({
      summary: 'Minimum severity',
    }),
  };

  private names: Readonly<Record<string, string>> = {};
  private reported: string | undefined;

  async run(): Promise<void> {
    const { flags } = await this.parse(Logs);
    const signal = interruption(readerGone);
    const runDir = runDirOf({ runDir: flags['run-dir'] }, process.cwd());
    if (!flags.follow) this.exitIfHung(runDir);
    const least = severities.indexOf(flags.severity ?? 'trace');
    let chosen: ReadonlySet<NodeId> | undefined;
    const log = new ClusterLog({
      node: (node) => chosen?.has(node) ?? true,
      entry: ({ severity }) => severities.indexOf(severity) <= least,
    });
    let began = false;
    while (!signal.aborted) {
      try {
        await using client = await HistoryClient.connect({
          runDir,
          signal,
          ...(began ? { wait: ALWAYS } : {}),
        });
        if (!began) {
          this.names = await nodeNames(client);
          chosen = flags.node && new Set(flags.node.map((text) => this.idOf(text)));
          await log.look(client);
          this.print(await log.last(client, LINES));
          this.report(log.missing);
          began = true;
        }
        if (!flags.follow) return;
        await this.follow(log, client, signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!began || !(error instanceof CoterieError)) throw error;
        process.stderr.write(`${paint.quiet(printable(error.message))}\n`);
        await setTimeout(PAUSE, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  private async follow(log: ClusterLog, client: HistoryClient, signal: AbortSignal): Promise<void> {
    for (let looks = 1; !signal.aborted; looks++) {
      await setTimeout(PAUSE, undefined, { signal });
      if (looks % LOOKS === 0) await log.look(client);
      this.print(await log.next(client));
      this.report(log.missing);
    }
  }

  /** @throws CoterieError COTERIE_E_USAGE */
  private idOf(text: string): NodeId {
    const [id] = Object.entries(this.names).find(([, name]) => name === text) ?? [text];
    if (/^\d{1,10}$/.test(id)) return Number(id);
    const known = Object.values(this.names).join(', ');
    throw new CoterieError('COTERIE_E_USAGE', `there is no node "${text}", only ${known}`);
  }

  private print(entries: readonly LogEntry[]): void {
    for (const entry of entries)
      process.stdout.write(`${this.jsonEnabled() ? json(entry) : this.text(entry)}\n`);
  }

  private text({ at, node, severity, text }: LogEntry): string {
    const paintIt = colours[severity] ?? ((plain: string) => plain);
    const name = printable(this.names[node] ?? `node ${node}`);
    return `${paint.quiet(localTime(at))}  ${name}  ${paintIt(`${severity.padEnd(7)} ${printable(text)}`)}`;
  }

  /** Tells once who does not answer. */
  private report(missing: readonly Missing[]): void {
    const text = missingText('the log', missing, this.names);
    if (text !== this.reported)
      process.stderr.write(`${paint.quiet(printable(text ?? 'All nodes are responding again.'))}\n`);
    this.reported = text;
  }
}

function json({ at, ...entry }: LogEntry): string {
  return printableJson(JSON.stringify({ at: new Date(at).toISOString(), ...entry }));
}
