import { definePlugin, Locks, provide } from '@coterie/sdk';
import { LocksEngine } from './engine.js';
import { LocksService } from './locks-service.js';

export const plugin = definePlugin({
  engines: [LocksEngine],
  provides: [provide(Locks, { useClass: LocksService, forOwner: (locks, owner) => locks.forOwner(owner) })],
});
