/*
 * The note of a repair has a label in place of a command: `$repair` or `$undo`, then the id of the call to which the
 * transaction belongs, and in an undo the ids of the calls that it takes back. Spaces separate these words.
 */
import { randomBytes } from 'node:crypto';
import { UNDOING } from '../wire/call-notes.js';
import { InvalidCallError } from '../wire/limit-error.js';
import { REPAIR, type Repair } from '../wire/repair.js';

const NO_ID = '-';
const CALL_ID = /^[\w.]{1,40}$/;

/** The id begins with its time, so that a reader can tell whether the archive still contains the start of the call. */
export function newCallId(): string {
  return `r${Date.now().toString(36)}.${randomBytes(3).toString('hex')}`;
}

/** @throws InvalidCallError if an id is malformed */
export function labelOf(repair: Repair): string {
  const [command, undone] = repair?.kind === 'undo' ? [UNDOING, repair.undoes] : [REPAIR, []];
  const isId = (id: unknown): boolean => typeof id === 'string' && CALL_ID.test(id);
  if (!Array.isArray(undone) || !undone.every(isId) || !isId(repair?.callId ?? 'none'))
    throw new InvalidCallError('the id of a call is malformed');
  return [command, repair?.callId ?? NO_ID, ...(undone as string[])].join(' ');
}

export function parseLabel(label: string): { command: string; id?: string; undoes?: string[] } {
  if (label[0] !== '$') return { command: label };
  const [command, id = NO_ID, ...undoes] = label.split(' ') as [string, ...string[]];
  return { command, ...(id !== NO_ID && { id }), ...(command === UNDOING && { undoes }) };
}
