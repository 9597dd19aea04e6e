import { paint, printable } from '@coterie/cli-kit';
import { wrap } from '../width.js';
import { findings } from './findings.js';
import { nodeTable } from './node-table.js';
import { noticesOf } from './notices.js';
import type { Snapshot } from './snapshot.js';

/** Lines of a terminal without the next prompt. */
const HEIGHT = 23;

/** The output of `coterie status`: first the problems, then the ring, the votes and the plugins. */
export function screen(now: Snapshot): string[] {
  const lines = [...problems(now), '', ...title(now), ...nodeTable(now)];
  if (now.votes) lines.push('', quorum(now.votes), ...tolerance(now));
  lines.push(...archive(now));
  const names = now.plugins.map(({ name, version }) => printable(`${name} ${version}`.trim()));
  lines.push('', `${paint.title('Plugins')} ${names.length > 0 ? names.join(', ') : 'not reported'}`);
  return lines.length <= HEIGHT ? lines : lines.filter((line) => line !== '');
}

export function problems(now: Snapshot, width = Infinity): string[] {
  const found = findings(now);
  const lines = [...found, ...noticesOf(now)].flatMap((each) => [
    ...wrap(printable(each.what), width).map(
      'severity' in each && each.severity === 'error' ? paint.bad : paint.warn,
    ),
    ...wrap(`  ${printable(each.hint)}`, width),
  ]);
  return found.length === 0 ? [paint.good('All is well.'), ...lines] : lines;
}

/** One line must do for all engines, so it names the time to which all of them reach back. */
function archive({ archive: state }: Snapshot): string[] {
  if (state === undefined) return [];
  const since = Object.values(state.since).sort().at(-1);
  const reach = since === undefined ? 'has no backup yet' : `reaches back to ${since.slice(0, 19)}Z`;
  const size = `${(state.bytes / 2 ** 20).toFixed(1)} MiB${state.limited ? ', limited by its space' : ''}`;
  const gapEnd = Object.values(state.gapEnds).sort().at(-1);
  const gap = gapEnd === undefined ? [] : [`  Its last gap ends at ${gapEnd.slice(0, 19)}Z.`];
  return ['', `${paint.title('Archive')} ${reach} (${size})`, ...gap];
}

export function title(
  { ring, cluster, nodes, node, transport, encryption }: Snapshot,
  width = Infinity,
): string[] {
  const members = nodes.filter(({ member }) => member).length;
  const from = node === undefined ? 'this node' : `node ${node}`;
  const how = encryption === 'none' ? 'not encrypted' : encryption;
  const text = `${ring} of cluster ${cluster || '(no name)'}: ${members} of ${nodes.length} nodes, seen from ${from} over ${transport}, ${how}`;
  const [first = '', ...others] = wrap(`Ring ${printable(text)}`, width);
  return [first.replace(/^Ring/, paint.title), ...others];
}

export function tolerance({ survives }: Snapshot): string[] {
  if (survives === undefined) return [];
  const failures =
    survives === 0 ? 'no further node failure' : `${survives} more node failure${survives > 1 ? 's' : ''}`;
  return [`The cluster survives ${failures}.`];
}

export function quorum({ quorate, total, expected, needed, flags }: NonNullable<Snapshot['votes']>): string {
  const rules = flags.length > 0 ? ` (${flags.join(', ')})` : '';
  return `${paint.title('Quorum')} ${quorate ? 'yes' : 'no'}: ${total} of ${expected} votes, ${needed} needed${rules}`;
}
