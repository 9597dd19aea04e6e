import { DurableStores, definePlugin } from '@coterie/sdk';
import { StoreEngine } from './engine.js';
import { LevelStores } from './stores.js';

export const plugin = definePlugin({
  engines: [StoreEngine],
  provides: [{ token: DurableStores, useClass: LevelStores, scope: 'daemon' }],
});
