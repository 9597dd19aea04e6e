import { Args, EventLines, Flags, interruption, paint, printable, readerGone, times } from '@coterie/cli-kit';
import type { DatabaseChange } from '@coterie/sdk';
import { DatabaseCommand, explainRefusal } from '../../database-command.js';
import { plainValue, showValue, typeName } from '../../value.js';

export default class DbWatch extends DatabaseCommand {
  static override summary = 'Print the changes of the keys that begin with PREFIX, until Ctrl-C';
  static override examples = ['<%= config.bin %> db watch cluster.app.'];
  static override args = {
    prefix: Args.string({ description: 'Key prefix; default: all keys' }),
  };
  static override flags = {
    exact: Flags.boolean({ summary: 'Watch only the key with exactly the name PREFIX' }),
    times,
  };
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DbWatch);
    const { prefix = '' } = args;
    const signal = interruption(readerGone);
    const lines = new EventLines(this.jsonEnabled(), flags.times);
    try {
      await using database = await this.open(flags, prefix, signal);
      const changes = await explainRefusal(prefix, database.track(prefix, { prefix: !flags.exact, signal }));
      process.stderr.write(`${paint.quiet(`watching ${prefix || 'all keys'}`)}\n`);
      for await (const change of changes) lines.print(toJson(change), toText(change));
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

function toJson({ kind, key, old, value }: DatabaseChange): object {
  return { kind, key, old: old && plainValue(old), new: value && plainValue(value) };
}

function toText({ kind, key, value }: DatabaseChange): string {
  const now = value ? ` (${typeName(value.type)}) = ${printable(showValue(value))}` : '';
  return `${kind.padEnd(6)} ${key}${now}`;
}
