/** A program that reads all keys of the database in its argument. Only a crash matters: see `crashesLevel`. */
import { ClassicLevel } from 'classic-level';

const options = { keyEncoding: 'view', compression: false, createIfMissing: false };
const level = new ClassicLevel(process.argv[2]!, options);
await level.open();
const keys = level.keys({ highWaterMarkBytes: 1024 * 1024 });
while ((await keys.nextv(10_000)).length > 0);
await level.close();
