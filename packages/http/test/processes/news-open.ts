import { defineEngine, event } from '@coterie/sdk/define';

/** One of two releases of an engine, which differ in who hears its event. */
export const open = defineEngine({
  name: 'news',
  tables: {},
  events: { shared: event<{ team: string }>() },
  expose: { events: { shared: true } },
  commands: { share: ({ emit }, team: string) => emit('shared', { team }) },
});
