import { defineEngine, event, table } from '@coterie/sdk/define';

export const presence = defineEngine({
  name: 'presence',
  /** Maps the id of each caller to the name under which it joined. */
  tables: { names: table<string>() },
  events: { joined: event<string>(), left: event<string>() },
  schemas: { join: [{ type: 'string', maxLength: 100 }] },
  commands: {
    join({ names, caller, emit }, name: string) {
      if (names.has(caller)) throw new Error(`already present as ${names.get(caller)}`);
      names.set(caller, name);
      emit('joined', name);
    },
  },
  queries: { list: ({ names }) => [...names.values()].sort() },
  /** Runs when a caller has disconnected, or when its node has failed. */
  gone({ names, caller, emit }) {
    const name = names.get(caller);
    if (name === undefined) return;
    names.delete(caller);
    emit('left', name);
  },
});

export const plugin = presence;
