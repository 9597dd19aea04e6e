import { DaemonCommand, columns, paint, printable } from '@coterie/cli-kit';
import { SamClient, type ProgramEntry } from '../../../client/index.js';

type Listing = Omit<ProgramEntry, 'pollPeriod' | 'lastUpdated'> & {
  readonly pollPeriod: number;
  /** Milliseconds since the machine's start, or 0 if there was no heartbeat. */
  readonly lastUpdated: number;
};

export default class SamList extends DaemonCommand {
  static override summary = 'Show the supervised programs of a node';
  static override description =
    'Lists the programs in the sam section of corosync.conf, the programs started with "coterie sam run", and the programs that use the client library or libsam.';
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<{ programs: Listing[] }> {
    const { flags } = await this.parse(SamList);
    await using client = await SamClient.connect({ runDir: this.exitIfHung(this.runDir(flags)) });
    const { programs: entries, elsewhere } = await client.survey();
    if (entries.length === 0) this.log('There are no supervised programs on this node.');
    else {
      const head = ['id', 'name', 'state', 'pid', 'restarts', 'policy', 'supervisor', ''];
      for (const line of columns([head, ...entries.map(row)], '')) this.log(line);
    }
    for (const { id, node } of elsewhere)
      this.log(
        `The singleton ${printable(id)} is on node ${node}. This node's corosync.conf does not list it.`,
      );
    for (const { id, lastOutput } of entries) {
      if (lastOutput === undefined) continue;
      this.log(`\nThe output of ${printable(id)} before its last failure:`);
      for (const line of lastOutput.split('\n')) this.log(`  ${printable(line)}`);
    }
    const programs = entries.map(({ pollPeriod, lastUpdated, ...entry }) => ({
      ...entry,
      pollPeriod: Number(pollPeriod),
      lastUpdated: Number(lastUpdated / 1_000_000n),
    }));
    return { programs };
  }
}

function row({ id, name, state, pid, restarts, recovery, supervisor, reason, node }: ProgramEntry): string[] {
  const ours = supervisor !== 'libsam';
  const cells = [id, name, state, pid === 0 ? '' : `${pid}`, ours ? `${restarts}` : '', recovery, supervisor];
  const place = node === undefined || reason.includes(`node ${node}`) ? '' : `(on node ${node})`;
  return [...cells.map(printable), paint.quiet(printable(`${reason} ${place}`.trim()))];
}
