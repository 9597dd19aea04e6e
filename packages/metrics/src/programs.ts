import type { Database } from '@coterie/sdk';

const PREFIX = 'resources.process.';
/** As many as `coterie sam list` shows. Clients can write these keys too. */
const MAX_PROGRAMS = 1000;

export interface SupervisedProgram {
  readonly name: string;
  readonly state: string;
  readonly restarts: number;
}

/** The programs of the section `sam`. Those of other supervisors have process ids as their ids, which make no labels. */
export function supervisedPrograms(database: Database): SupervisedProgram[] {
  const read = (name: string, key: string): unknown => database.get(`${PREFIX}${name}.${key}`)?.value;
  return database
    .keys(PREFIX)
    .flatMap((key) => /^([^.]+)\.state$/.exec(key.slice(PREFIX.length))?.[1] ?? [])
    .filter((name) => read(name, 'supervisor') === 'coteried')
    .slice(0, MAX_PROGRAMS)
    .map((name) => ({ name, state: String(read(name, 'state')), restarts: Number(read(name, 'restarts')) }));
}
