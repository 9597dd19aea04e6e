/** The commands of coterie, from the manifest that oclif makes of them. */
import { stripVTControlCharacters } from 'node:util';
import { CommandHelp, Config } from '@oclif/core';
import { discovery } from '../../packages/cli/dist/discovery.js';

/** The manual and the shells divide lines themselves. */
const UNLIMITED = 1_000_000;

/** Lists the topics, such as quorum, with their `name` and `description`. */
export async function readTopics() {
  const { topics } = await Config.load(await discovery([]));
  // oclif makes a topic of each command, too.
  return topics.filter(({ name, hidden }) => !hidden && !name.includes(':'));
}

/**
 * Lists all commands. The texts are those of --help: `usage`, `summary`, `description`, `args` and `flags` as pairs of a
 * label and a text, `groups` of further flags by name, and `examples`. `manifest` has what oclif knows of the command.
 */
export async function readCommands() {
  const config = await Config.load(await discovery([]));
  return config.commands
    .filter(({ hidden }) => !hidden)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((command) => new Help(command, config, { maxWidth: UNLIMITED }).texts());
}

class Help extends CommandHelp {
  texts() {
    const { id, summary = '', description, examples = [] } = this.command;
    const args = Object.values(this.command.args).filter(({ hidden }) => !hidden);
    const flags = Object.values(this.command.flags)
      .filter(({ hidden }) => !hidden)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const { mainFlags, flagGroups } = this.groupFlags(flags);
    const name = id.replaceAll(':', ' ');
    return {
      name,
      usage: stripVTControlCharacters(this.render(this.usage()))
        .replace(/^\s*\$ /gm, '')
        .replaceAll(`coterie ${id}`, `coterie ${name}`),
      summary: this.render(summary),
      description: description === undefined ? '' : this.render(description),
      args: pairs(this.args(args)),
      flags: pairs(this.flags(mainFlags)),
      groups: Object.fromEntries(
        Object.entries(flagGroups).map(([name, group]) => [name, pairs(this.flags(group))]),
      ),
      examples: examples.map((example) =>
        this.render(typeof example === 'string' ? example : example.command),
      ),
      manifest: { args, flags, strict: this.command.strict },
    };
  }
}

function pairs(list = []) {
  return list.map((pair) => pair.map((text = '') => stripVTControlCharacters(text).trim()));
}
