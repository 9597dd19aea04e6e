import { Args, paint, printable } from '@coterie/cli-kit';
import { DatabaseCommand, explainRefusal } from '../../database-command.js';
import { plainValue, showValue, typeName, type TypeName } from '../../value.js';

interface ListedKey {
  readonly key: string;
  readonly type: TypeName;
  readonly value: string | number;
}

export default class DbTree extends DatabaseCommand {
  static override summary = 'Show the keys of the database as a tree, with their values';
  static override args = {
    prefix: Args.string({ description: 'Key prefix; default: all keys' }),
  };
  static override enableJsonFlag = true;
  protected override readonly onlyReads = true;
  protected override readonly acceptsStale = true;
  protected override readOnly = true;

  async run(): Promise<{ keys: ListedKey[] }> {
    const { args, flags } = await this.parse(DbTree);
    const { prefix = '' } = args;
    await using database = await this.open(flags, prefix);
    const keys: ListedKey[] = [];
    let shown: readonly string[] = [];
    const items = database.iterate(prefix);
    for (let next = await explainRefusal(prefix, items.next()); !next.done; next = await items.next()) {
      const { key, value } = next.value;
      keys.push({ key, ...plainValue(value) });
      const path = key.split('.');
      const name = path.pop() ?? key;
      for (const line of branches(shown, path)) this.log(paint.title(line));
      shown = path;
      const text = `${name} ${paint.quiet(`(${typeName(value.type)})`)} = ${printable(showValue(value))}`;
      this.log('  '.repeat(path.length) + text);
    }
    if (keys.length === 0) this.log(prefix ? `No key begins with ${prefix}.` : 'There are no keys.');
    return { keys };
  }
}

/** Returns a line for each part of `path` that has not been printed yet. */
function branches(shown: readonly string[], path: readonly string[]): string[] {
  const differs = path.findIndex((name, depth) => shown[depth] !== name);
  if (differs < 0) return [];
  return path.slice(differs).map((name, index) => '  '.repeat(differs + index) + name);
}
