import { byId, element, replace, setText } from './element.js';
import { Table, type Cell } from './table.js';
import type { State, SupervisedProgram } from './update.js';
import { here } from './views.js';

/** The number of supervised programs that a daemon lists at most. */
const MAX_LISTED = 1000;

const supervisedTable = new Table('supervised');
const connectedTable = new Table('connected');

export function showPrograms(state: State): void {
  const { programs = [], elsewhere = [] } = state.supervised ?? {};
  supervisedTable.show(
    [
      ...[{ name: 'ID' }, { name: 'State' }, { name: 'Name' }],
      ...[
        { name: 'PID', number: true },
        { name: 'Restarts', number: true },
      ],
      ...[{ name: 'Policy' }, { name: 'Supervisor' }, { name: 'Details' }],
    ],
    [
      ...programs.map(supervisedRow),
      ...elsewhere.map(({ id, node }) => [
        ...[id, `on node ${node}`, '', '', '', '', ''],
        "This node's corosync.conf does not list this singleton.",
      ]),
    ],
  );
  replace(
    byId('outputs'),
    ...programs
      .filter(({ output }) => output.length > 0)
      .flatMap(({ id, output }) => [
        element('p', `The output of ${id} before its last failure:`, 'note'),
        element('pre', output.join('\n')),
      ]),
  );
  setText(byId('supervised-note'), supervisedNote(state));
  connectedTable.show(
    [{ name: 'Program' }, { name: 'PID', number: true }, { name: 'Engines' }],
    state.programs.map(({ name, process, engines }) => [
      name,
      process === 0 ? 'unknown' : `${process}`,
      engines.join(', '),
    ]),
  );
  setText(byId('connected-note'), connectedNote(state));
}

function connectedNote(state: State): string {
  if (state.programs.length === 0) return `No program is connected to ${here(state)}.`;
  return state.programs.some(({ process }) => process === 0)
    ? 'The daemon identifies a program, including this dashboard, only if it has the plugin ipc-qb and can see the process.'
    : '';
}

function supervisedRow(program: SupervisedProgram): (Cell | string)[] {
  const { id, name, state, pid, restarts, recovery, supervisor, reason, node } = program;
  const isFailing = state === 'failed' || state === 'restarting';
  const place = node === undefined || reason.includes(`node ${node}`) ? '' : `(on node ${node})`;
  return [
    id,
    { text: state, tone: state === 'running' ? 'good' : isFailing ? 'bad' : 'quiet' },
    name,
    pid === 0 ? '' : `${pid}`,
    // libsam does not report its restarts.
    supervisor === 'libsam' ? '' : `${restarts}`,
    recovery,
    supervisor,
    `${reason} ${place}`.trim(),
  ];
}

function supervisedNote(state: State): string {
  const count = state.supervised?.programs.length;
  if (count === undefined) return `The engine sam is not available on ${here(state)}.`;
  if (count === 0) return `There are no supervised programs on ${here(state)}.`;
  return count < MAX_LISTED ? '' : `The daemon lists only the first ${MAX_LISTED} programs.`;
}
