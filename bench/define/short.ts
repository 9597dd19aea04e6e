import { defineEngine } from '@coterie/sdk/define';

function limiterOf(name: string, durable: boolean) {
  return defineEngine({
    name,
    durable,
    state: () => new Map<string, number>(),
    commands: {
      take({ state, after }, key: string, limit: number, ms: number) {
        const used = state.get(key) ?? 0;
        if (used === 0) after(ms, 'forget', key);
        state.set(key, used + 1);
        return used < limit;
      },
      forget: ({ state }, key: string) => state.delete(key),
    },
  });
}

export const inMemory = limiterOf('short', false);
export const onDisk = limiterOf('durable', true);
