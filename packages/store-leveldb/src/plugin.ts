import { DurableStores, definePlugin, provide } from '@coterie/sdk';
import { StoreEngine } from './engine.js';
import { LevelStores } from './stores.js';

export const plugin = definePlugin({
  engines: [StoreEngine],
  provides: [provide(DurableStores, { useClass: LevelStores })],
});
