import { readFileSync } from 'node:fs';
import { defineEngine, event, identity, table } from '@coterie/sdk/define';

export interface User {
  readonly id: string;
  readonly teams?: readonly string[];
}

/** An engine with end users. */
export const notes = defineEngine({
  name: 'notes',
  tables: { notes: table<{ owner: string; title: string }>().index('owner').unique('title') },
  events: {
    written: event<{ owner: string; title: string }>(),
    shared: event<{ team?: string }>(),
    audit: event(),
  },
  expose: {
    auth: identity<User>(),
    calls: ['write', 'share', 'load', 'titles', 'me', 'peek', 'profile', 'ofTeam'],
    events: { written: { owner: 'id' }, shared: { team: 'teams' } },
  },
  schemas: { write: [true], share: [true], me: true, greet: [{ type: 'string' }, { type: 'integer' }] },
  returns: { greet: { type: 'string' }, profile: { properties: { name: { type: 'string' } } } },
  commands: {
    write({ notes, auth, emit }, title: string) {
      const note = { owner: auth?.id ?? 'operator', title };
      emit('written', note);
      return notes.set(`key-${notes.size}`, note).size;
    },
    share: ({ emit }, to: { team?: string }) => emit('shared', to),
    load: () => readFileSync('/no/such/folder/file', 'utf8'),
    purge({ notes }, prefix = '') {
      for (const key of [...notes.keys({ prefix })]) notes.delete(key);
    },
  },
  queries: {
    titles: ({ notes, auth }) =>
      Array.from(notes.by('owner').all(auth?.id ?? 'operator'), ([, { title }]) => title),
    me: ({ auth }, ..._: unknown[]) => auth,
    peek: () => readFileSync('/no/such/folder/file', 'utf8'),
    profile: (_, name: string = 'Ada') => ({ name, passwordHash: 'x' }),
    ofTeam: ({ notes, auth }) => notes.count({ prefix: auth?.teams?.[0] as string }),
    size: ({ notes }) => notes.size,
    greet: (_, name: string, times: number) => name.repeat(times),
  },
});
