import { BEFORE_EPOCHS, type EpochConfig } from '../dist/replication/epoch.js';

export function configOf(parts: Partial<EpochConfig>): EpochConfig {
  const nodes = { members: [], voters: [], next: [], delegations: [] };
  return { id: BEFORE_EPOCHS, source: 0, fork: 0, step: 1, minority: 0, ...nodes, ...parts };
}
