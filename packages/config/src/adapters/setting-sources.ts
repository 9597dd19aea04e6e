import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeText } from '@coterie/contract/host';
import { SPECIAL_FILE } from '@coterie/contract/internal';
import type { SettingSources, SettingText } from '../configuration.js';

/** The largest file of a setting: four times a bundle of all public root certificates. */
const MAX_FILE_BYTES = 1024 * 1024;

/** The files and the environment of this process. Each is read once. @param folder where relative paths start */
export function settingSources(folder: string, isOfNode: boolean): SettingSources {
  return {
    isOfNode,
    file: once((path) => readText(folder, path)),
    // Templates and Compose files set a variable without a value to the empty string.
    variable: once(
      (name) => (Object.hasOwn(process.env, name) && process.env[name]) || { fault: 'is empty or not set' },
    ),
  };
}

function once(read: (place: string) => SettingText): (place: string) => SettingText {
  const known = new Map<string, SettingText>();
  return (place) => known.get(place) ?? known.set(place, read(place)).get(place)!;
}

function readText(folder: string, path: string): SettingText {
  try {
    const file = resolve(folder, path);
    const status = statSync(file, SPECIAL_FILE);
    // A FIFO would block the ring's thread.
    if (!status.isFile()) return { fault: 'is not a regular file' };
    if (status.size > MAX_FILE_BYTES) return { fault: `has more than ${MAX_FILE_BYTES} bytes` };
    const text = decodeText(readFileSync(file));
    return text.replace(/\r?\n$/, '') || { fault: 'is empty', isEmpty: true };
  } catch (error) {
    return { fault: `cannot be read (${(error as NodeJS.ErrnoException).code})` };
  }
}
