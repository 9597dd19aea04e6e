import { paint, printable } from '@coterie/cli-kit';
import { stamp } from '@coterie/cli-kit/internal';
import { duration } from '../live/duration.js';
import { wrap } from '../width.js';
import { reasonOf } from './change-reason.js';
import { nodeTable } from './node-table.js';
import { problems, quorum, title, tolerance } from './screen.js';
import type { RingChange, Snapshot } from './snapshot.js';

/** The output of `coterie status --watch`. It also says how old everything is, and what has changed last. */
export function liveScreen(now: Snapshot, at: number, width = Infinity): string[] {
  const [last] = now.changes;
  const ages = [
    ...(last === undefined ? [] : [`Ring age ${duration(at - Date.parse(last.at))}`]),
    ...(now.started === undefined ? [] : [`daemon uptime ${duration(at - Date.parse(now.started))}`]),
  ];
  const lines = [...problems(now, width), '', ...title(now, width), ...nodeTable(now, at)];
  if (ages.length > 0) lines.push(`  ${ages.join(', ')}`);
  if (now.votes) lines.push('', quorum(now.votes), ...tolerance(now));
  if (last !== undefined)
    lines.push('', paint.title('Changes'), ...now.changes.flatMap((change) => wrap(describe(change), width)));
  return lines;
}

function describe(change: RingChange): string {
  const { at, ring, members, joined, left } = change;
  const meaning = reasonOf(change);
  const nodes = members.length === 1 ? '1 node' : `${members.length} nodes`;
  const news = [
    ...(joined.length > 0 ? [`joined: ${joined.join(' ')}`] : []),
    ...(left.length > 0 ? [`left: ${left.join(' ')}`] : []),
    ...(meaning === '' ? [] : [meaning]),
  ];
  return printable(
    `  ${[`${stamp(new Date(at)).slice(0, -4)}  ring ${ring} of ${nodes}`, ...news].join('; ')}`,
  );
}
