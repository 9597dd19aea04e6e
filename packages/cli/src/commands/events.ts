import { DaemonCommand, interruption, readerGone } from '@coterie/cli-kit';
import { CfgClient } from '@coterie/engine-cfg/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { formatRing } from '@coterie/sdk';
import { plainValue } from '@coterie/engine-confdb/internal';
import { printableJson } from '@coterie/sdk/portable';

/** Keys with these prefixes are counters and times, which change all the time. */
const STATISTICS = ['stats.', 'runtime.'];

export default class Events extends DaemonCommand {
  static override summary = 'Print each event of the daemon as a line of JSON, until Ctrl-C';
  static override description = `Each object contains the time in "at", and one of these values in "type":
quorum    the members or the quorum changed (fields: quorate, ring, members, joined, left)
database  a key other than a statistic changed (fields: key, old, new, and kind: add, modify or delete)
shutdown  the daemon is asked to shut down (field: how). This command does not veto it`;
  protected override readOnly = true;

  async run(): Promise<void> {
    const { flags } = await this.parse(Events);
    const signal = interruption(readerGone);
    const ended = new AbortController();
    const options = { runDir: this.runDir(flags), signal: AbortSignal.any([signal, ended.signal]) };
    try {
      await Promise.all([quorum(options), database(options), shutdowns(options)]);
    } catch (error) {
      ended.abort();
      if (!signal.aborted) throw error;
    }
  }
}

interface Source {
  readonly runDir: string;
  readonly signal: AbortSignal;
}

function print(type: string, event: object): void {
  process.stdout.write(
    `${printableJson(JSON.stringify({ at: new Date().toISOString(), type, ...event }))}\n`,
  );
}

async function quorum(options: Source): Promise<void> {
  await using client = await QuorumClient.connect(options);
  for await (const state of client.watch({ signal: options.signal }))
    print('quorum', { ...state, ring: formatRing(state.ring) });
}

async function database(options: Source): Promise<void> {
  await using client = await ConfdbClient.connect(options);
  const changes = await client.track('', { prefix: true, signal: options.signal });
  for await (const { kind, key, old, value } of changes) {
    if (STATISTICS.some((prefix) => key.startsWith(prefix))) continue;
    print('database', { kind, key, old: old && plainValue(old), new: value && plainValue(value) });
  }
}

async function shutdowns(options: Source): Promise<void> {
  await using client = await CfgClient.connect(options);
  for await (const { how, answer } of client.shutdowns({ signal: options.signal })) {
    print('shutdown', { how });
    await answer(false);
  }
}
