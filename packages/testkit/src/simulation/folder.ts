import type { StoreRecord } from '@coterie/sdk';

/** A backup of a simulated node: the stored records of each engine, keyed by the engine's name. */
export type SimulatedBackup = ReadonlyMap<string, readonly StoreRecord[]>;

export interface StoreFiles {
  readonly records: Map<string, Uint8Array>;
  damaged: boolean;
}

/** The contents of a state folder, by file name. */
export interface SimulatedFolder {
  readonly files: Map<string, Uint8Array>;
  readonly stores: Map<string, StoreFiles>;
  readonly backups: Map<string, SimulatedBackup>;
}

export function emptyFolder(): SimulatedFolder {
  return { files: new Map(), stores: new Map(), backups: new Map() };
}

/** The copy shares the bytes, which nobody changes in place. */
export function copyFolder({ files, stores, backups }: SimulatedFolder): SimulatedFolder {
  const copy = { ...emptyFolder(), files: new Map(files), backups: new Map(backups) };
  for (const [name, { records, damaged }] of stores)
    copy.stores.set(name, { records: new Map(records), damaged });
  return copy;
}
