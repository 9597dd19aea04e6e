import { columns, printable } from '@coterie/cli-kit';
import stringWidth from 'string-width';
import wrapAnsi from 'wrap-ansi';
import type { PluginStatus } from '../status/snapshot.js';

const WIDTH = 100;

/** The plugins, and below them who provides and who needs each capability and token. */
export function pluginTables(plugins: readonly PluginStatus[]): string[] {
  const rows = plugins.map(({ name, kind, version, packageName, speaks, section }) => [
    name,
    kind,
    version,
    packageName,
    speaks,
    section,
  ]);
  const offered = ({ provides, services = [] }: PluginStatus): readonly string[] => [
    ...provides,
    ...services,
  ];
  const needed = ({ requires, injects = [] }: PluginStatus): readonly string[] => [...requires, ...injects];
  const who = (list: typeof offered, what: string): string =>
    plugins.flatMap((plugin) => (list(plugin).includes(what) ? plugin.name : [])).join(' ');
  const links = [...new Set([...plugins.flatMap(offered), ...plugins.flatMap(needed)])].map((what) => [
    what,
    who(offered, what) || '-',
    who(needed, what),
  ]);
  return [
    ...table([['name', 'kind', 'version', 'package', 'protocol', 'section'], ...rows]),
    ...(links.length === 0
      ? []
      : ['', ...table([['capability or token', 'provided by', 'needed by'], ...links])]),
  ];
}

/** A line that is too long continues below its last column, or indented if that is narrow. */
function table(rows: readonly (readonly string[])[]): string[] {
  const lines = columns(
    rows.map((row) => row.map(printable)),
    '',
  );
  const indent = Math.min(WIDTH / 2, lines[0]!.length - rows[0]!.at(-1)!.length);
  return lines.flatMap((line) => {
    if (stringWidth(line) <= WIDTH) return line;
    const [first = '', ...more] = wrapAnsi(line, WIDTH, { hard: true }).split('\n');
    const rest = wrapAnsi(more.join(' '), WIDTH - indent, { hard: true }).split('\n');
    return [first, ...rest.map((each) => ' '.repeat(indent) + each)];
  });
}
