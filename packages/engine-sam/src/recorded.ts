import type { Supervision } from './supervision/supervision.js';

/** The states of a program, under the names that libsam uses (SAM_CMAP_S_* in lib/sam.c). */
export type RecordedState = 'stopped' | 'running' | 'waiting for quorum' | 'failed';

export function recordedState({ phase, checking, startAsked, starting }: Supervision): RecordedState {
  if (phase === 'failed') return 'failed';
  if (phase === 'pausing' || phase === 'ended' || phase === 'queued' || starting) return 'stopped';
  if (phase === 'waiting' || startAsked) return 'waiting for quorum';
  return checking ? 'running' : 'stopped';
}
