import { appendFileSync, writeFileSync } from 'node:fs';
import { defineEngine, table } from '../../dist/index.js';

export const counting = defineEngine({
  name: 'counting',
  tables: { rows: table<boolean, number>() },
  expose: {
    calls: ['sign'],
    guard: ({ auth }) => writeFileSync(auth['file'] as string, 'guarded'),
  },
  commands: { sign: ({ auth, operator }) => appendFileSync(auth!['file'] as string, ` for ${operator}`) },
  // A trial forgets the result of its job.
  queries: { note: ({ rows }, file: string) => writeFileSync(file, `${rows.count({ gte: 100 })}`) },
});
