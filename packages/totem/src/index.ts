export type { TokenTrail } from '@coterie/contract';
export * from './create-totem.js';
export * from './evs.js';
export * from './settings.js';
export * from './totem.js';
export { describeReason } from './ring/gather-reasons.js';
