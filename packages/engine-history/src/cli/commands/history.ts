import { Args, DaemonCommand, Flags, columns, paint, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { NodeHistory, HistoryRecord } from '@coterie/sdk/history';
import { alignClocks } from '../../explain/changes.js';
import { recordText } from '../../explain/record-text.js';
import type { Missing } from '../cluster.js';
import { gather, missingText } from '../gather.js';
import { historyAt, stateDir, stateFolders } from '../source.js';
import { localTime, timeFlag } from '../time.js';

/** What `--all --json` prints. */
interface AllHistories {
  readonly nodes: readonly NodeHistory[];
  readonly missing: readonly Missing[];
}

interface Span {
  readonly since?: number | undefined;
  readonly until?: number | undefined;
}

export default class History extends DaemonCommand {
  static override summary = "List the changes of a node's membership, quorum and links";
  static override description =
    'Reads the files in the state folder, so the daemon does not need to be running. To find out why a change happened, use "coterie why".';
  static override enableJsonFlag = true;
  static override examples = [
    '<%= config.bin %> history --since 12h',
    '<%= config.bin %> history --all --since 12h',
    '<%= config.bin %> history ./copy',
  ];
  static override args = {
    path: Args.string({ description: "A copy of any node's state folder, or one file from that folder" }),
  };
  static override flags = {
    all: Flags.boolean({
      summary: 'Ask the daemon for the histories of all nodes, and list them in one timeline',
    }),
    since: timeFlag({
      summary:
        'Show only changes after this time. Give a date and time such as "2026-12-24 02:00", or an age such as 90m, 12h or 3d',
    }),
    until: timeFlag({ summary: 'Show only changes before this time' }),
    'state-dir': stateDir,
  };
  protected override readOnly = true;

  async run(): Promise<NodeHistory | AllHistories> {
    const { args, flags } = await this.parse(History);
    if (flags.all) {
      if (args.path !== undefined)
        throw new CoterieError('COTERIE_E_USAGE', '--all lists the histories of the cluster, and not a copy');
      return this.showAll(flags, () => this.runDir(flags));
    }
    const [own] = await stateFolders(flags['state-dir'], flags.node);
    const history = within(await historyAt(args.path ?? own), flags);
    for (const record of history.records) {
      const text = recordText(record, history.names);
      if (text !== undefined) this.log(`${paint.quiet(localTime(record.at))}  ${printable(text)}`);
    }
    this.tellDamage(history.damaged);
    return history;
  }

  private async showAll(
    flags: Span & { 'state-dir'?: string | undefined; node?: number | undefined },
    runDir: () => string,
  ): Promise<AllHistories> {
    const places = { runDir, stateDir: flags['state-dir'], node: flags.node, copies: [] };
    const { own, others, missing } = await gather(places, () => flags.since ?? -Infinity);
    const nodes = alignClocks(own, others).map((history) => within(history, flags));
    const names = Object.assign({}, ...nodes.map((each) => each.names)) as NodeHistory['names'];
    const rows = nodes
      .flatMap(({ node, records }) => records.map((record) => ({ node, record })))
      .sort((a, b) => a.record.at - b.record.at)
      .flatMap(({ node, record }) => row(names[node] ?? `node ${node}`, record, names));
    for (const line of columns(rows, '')) this.log(line);
    this.tellDamage(nodes.reduce((sum, { damaged }) => sum + damaged, 0));
    const without = missingText('the history', missing, names);
    if (without !== undefined) this.log(paint.quiet(printable(without)));
    return { nodes, missing };
  }

  private tellDamage(lines: number): void {
    if (lines > 0) this.log(paint.warn(`${lines} lines could not be parsed.`));
  }
}

function row(name: string, record: HistoryRecord, names: NodeHistory['names']): string[][] {
  const text = recordText(record, names);
  return text === undefined ? [] : [[localTime(record.at), printable(name), printable(text)]];
}

function within(history: NodeHistory, { since = -Infinity, until = Infinity }: Span): NodeHistory {
  return { ...history, records: history.records.filter(({ at }) => at >= since && at <= until) };
}
