import { writeFileSync } from 'node:fs';
import { defineEngine, table } from '../../dist/index.js';

export const counting = defineEngine({
  name: 'counting',
  tables: { rows: table<boolean, number>() },
  commands: {},
  // A trial forgets the result of its job.
  queries: { note: ({ rows }, file: string) => writeFileSync(file, `${rows.count({ gte: 100 })}`) },
});
