export type { LeadOptions, Leadership } from './lead.js';
export type { Leader } from './link.js';
export type {
  LockManager,
  LockManagerSnapshot,
  WebLock,
  WebLockInfo,
  WebLockOptions,
} from './lock-manager.js';
export type { Lock, LockMode, Wish } from './lock.js';
export {
  LocksClient,
  type HeldLock,
  type IfAvailable,
  type LockInfo,
  type LockOptions,
  type LockReport,
  type LocksConnectOptions,
  type Waits,
} from './locks-client.js';
