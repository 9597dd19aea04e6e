/** A program that reads all keys of the database in its argument. Only a crash or a lock matters: see `runProbe`. */
import { writeSync } from 'node:fs';
import { ClassicLevel } from 'classic-level';
import { isLocked } from './level-errors.js';

const options = { keyEncoding: 'view', compression: false, createIfMissing: false };
writeSync(1, 'reading\n');
const level = new ClassicLevel(process.argv[2]!, options);
try {
  await level.open();
  const keys = level.keys({ highWaterMarkBytes: 1024 * 1024 });
  while ((await keys.nextv(10_000)).length > 0);
} catch (error) {
  if (isLocked(error)) writeSync(1, 'locked\n');
}
await level.close();
