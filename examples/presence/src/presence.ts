import { defineEngine, event } from '@coterie/sdk/define';

export const presence = defineEngine({
  name: 'presence',
  /** The name of each caller. */
  state: () => new Map<string, string>(),
  events: { joined: event<string>(), left: event<string>() },
  schemas: { join: [{ type: 'string', maxLength: 100 }] },
  commands: {
    join({ state, caller, emit }, name: string) {
      if (state.has(caller)) throw new Error(`already present as ${state.get(caller)}`);
      state.set(caller, name);
      emit('joined', name);
    },
  },
  queries: { list: ({ state }) => [...state.values()] },
  /** The caller has disconnected, or its node has failed. */
  gone({ state, caller, emit }) {
    const name = state.get(caller);
    if (name === undefined) return;
    state.delete(caller);
    emit('left', name);
  },
});

export const plugin = presence;
