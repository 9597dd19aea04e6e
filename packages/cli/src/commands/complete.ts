import { Command } from '@oclif/core';
import { load } from '../discovery.js';
import { commandSources, type CommandSource } from '../plugins/commands.js';

/** The completion scripts know the built-in commands. They ask here for those of installed plugins. */
export default class Complete extends Command {
  static override summary = 'Print the words that can follow these words, for the completion of a shell';
  static override usage = 'complete -- [WORDS]';
  static override hidden = true;

  async run(): Promise<void> {
    // The words are not parsed, because they have the flags of another command.
    this.parsed = true;
    const typed = this.argv.slice(1);
    const { sources } = commandSources(process.cwd(), typed[0]);
    for (const word of await this.next(typed, sources)) this.log(word);
  }

  private async next(typed: readonly string[], sources: readonly CommandSource[]): Promise<Iterable<string>> {
    const [first] = typed;
    if (first === undefined) return sources.slice(1).flatMap(({ words }) => words);
    const owner = sources.find(({ words }) => words.includes(first));
    const commands = owner === undefined ? [] : (await load(owner, [first])).commands;
    const line = `${typed.join(':')}:`;
    const visible = commands.filter(({ hidden }) => !hidden);
    return new Set(
      visible.flatMap(({ id, flags }) => {
        if (id.startsWith(line)) return id.slice(line.length).split(':', 1);
        if (!line.startsWith(`${id}:`)) return [];
        return Object.values(flags).flatMap(({ name, hidden }) => (hidden ? [] : `--${name}`));
      }),
    );
  }
}
