import * as current from '@coterie/sdk/define';
import type { GuardedCall, Identity, ReadContext } from '@coterie/sdk/define';

const tables = { banned: current.table<boolean>(), notes: current.table<string>() };

export type Guard = (
  context: ReadContext<typeof tables> & { readonly auth: Identity },
  call: GuardedCall,
) => void;

export const refuseBanned: Guard = ({ banned, auth }) => {
  if (banned.get(auth.id) === true) throw Object.assign(new Error('banned'), { who: auth.id });
};

export const counts = { reads: 0 };

/** Without a guard, the engine also runs on the SDK of 0.1.11. */
export function clubOf(guard: Guard | undefined, { defineEngine, event, table }: typeof current = current) {
  return defineEngine({
    name: 'club',
    tables: { banned: table<boolean>(), notes: table<string>() },
    events: { said: event<string>(), hidden: event() },
    expose: { calls: ['write', 'read', 'slow', 'whoami'], events: { said: true }, ...(guard && { guard }) },
    schemas: { write: [{ type: 'string' }] },
    queryTimeout: { slow: 1000 },
    commands: {
      write({ notes, emit }, text: string) {
        notes.set('note', text);
        emit('said', text);
        return text;
      },
      /** Says the text in the same transaction. */
      ban({ banned, notes, emit }, user: string, isBanned = true, text?: string) {
        banned.set(user, isBanned);
        if (text === undefined) return;
        notes.set('note', text);
        emit('said', text);
      },
      operator: ({ operator }) => operator,
    },
    queries: {
      read: ({ notes }) => (counts.reads++, notes.get('note')),
      slow: ({ notes }) => notes.get('note'),
      whoami: ({ auth }) => auth?.id,
    },
  });
}

/** Collects the values of a loop, and then the code of its error. */
export function collect(loop: AsyncIterable<unknown>): unknown[] {
  const seen: unknown[] = [];
  (async () => {
    for await (const value of loop) seen.push(value);
  })().catch((error: { code: string }) => seen.push(error.code));
  return seen;
}

export const FORBIDDEN = 'COTERIE_E_CALL_FORBIDDEN';
