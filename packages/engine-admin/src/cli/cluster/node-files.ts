/** The configuration, the key and the state of this machine, before it is a node. */
import {
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { defaultStateDir, makeFolderSync } from '@coterie/sdk/client';
import { decodeText } from '@coterie/sdk/host';
import { nodesOf, settingsOf } from '../../conf-text.js';
import { refusal } from './refusal.js';

/** Where `coterie.service` looks. It is never corosync's file. */
export const CONF = '/etc/coterie/corosync.conf';
export const KEY = '/etc/coterie/authkey';

/** The file of the packages for Linux distributions. */
const SAMPLE = new Map([
  ['totem.version', '2'],
  ['totem.cluster_name', 'coterie'],
  ['totem.crypto_cipher', 'none'],
  ['totem.crypto_hash', 'none'],
  ['nodelist.node.nodeid', '1'],
  ['nodelist.node.name', 'node1'],
  ['nodelist.node.ring0_addr', '127.0.0.1'],
  ['quorum.provider', 'corosync_votequorum'],
]);

/** Returns whether nobody has changed a setting of the sample. */
export function isSample(text: string): boolean {
  return nodesOf(text).length === 1 && isDeepStrictEqual(settingsOf(text), SAMPLE);
}

/** Returns whether a project still has the generator's nodelist, whose addresses are reserved for documentation. */
export function hasPlaceholders(text: string): boolean {
  const placeholders = [1, 2, 3].map((id) => ({ id, name: '', addresses: [`192.0.2.${id}`], votes: 1 }));
  return isDeepStrictEqual(nodesOf(text), placeholders);
}

/** Returns undefined if there is no such file. */
export function contentOf(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw failure(`read ${path}`, cause);
  }
}

/** Returns undefined if there is no such file. */
export function textIn(path: string): string | undefined {
  const bytes = contentOf(path);
  return bytes && decodeText(bytes);
}

export function stateDirOf(text: string): string {
  return settingsOf(text).get('system.state_dir') ?? defaultStateDir();
}

/** @param isReplaced false for the file of another installation, which shares only the state folder */
export function inTheWay(path: string, isReplaced = true): Error {
  const effect = isReplaced
    ? 'replaces it, and keeps a copy'
    : 'ignores it, and sets the state of its node aside';
  return refusal(`${path} exists, and nothing was changed on this machine: --force ${effect}`);
}

/** Fails before anything has changed if this user cannot write the configuration. */
export function mustBeWritable(conf: string): void {
  const probe = `${conf}.${process.pid}`;
  writeWhole(probe, Buffer.of(), 0o600);
  rmSync(probe);
}

/** Writes a file, and keeps a different earlier one under a name with the time. */
export function install(path: string, content: Buffer, mode: number, say: (line: string) => void): void {
  const earlier = contentOf(path);
  if (earlier?.equals(content)) return;
  if (earlier !== undefined) {
    const copy = `${path}.${stamp()}`;
    writeWhole(copy, earlier, 0o600);
    say(`Kept the earlier ${path} as ${copy}.`);
  }
  writeWhole(path, content, mode);
  say(`Wrote ${path}.`);
}

/**
 * Moves the state of an earlier cluster into a subfolder. When two states meet, the older one wins, so even that of the
 * packages' sample could replace the state of the whole cluster. Ring numbers stay: they must never repeat.
 */
export function setStateAside(
  folder: string,
  say: (line: string) => void,
  isAffected: (name: string) => boolean = (name) => !/^(ringid_|before-|lost\+found$)/.test(name),
): void {
  const aside = join(folder, stamp());
  try {
    const names = readdirSync(folder).filter(isAffected);
    if (names.length === 0) return;
    makeFolderSync(aside, 0o700);
    for (const name of names) renameSync(join(folder, name), join(aside, name));
    for (const path of [aside, folder]) sync(path);
    say(`Moved the earlier state of this machine to ${aside}.`);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT')
      throw failure(`move the state in ${folder}`, cause);
  }
}

/** After a kill or a power loss, the file is the old one or the new one. */
function writeWhole(path: string, content: Buffer, mode: number): void {
  const temporary = `${path}.partial`;
  try {
    makeFolderSync(dirname(path));
    rmSync(temporary, { force: true });
    writeFileSync(temporary, content, { mode, flag: 'wx', flush: true });
    renameSync(temporary, path);
    sync(dirname(path));
  } catch (cause) {
    throw failure(`write to ${dirname(path)}`, cause);
  }
}

export function sync(folder: string): void {
  const descriptor = openSync(folder, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function stamp(): string {
  return `before-${new Date().toISOString().replaceAll(/[-:]/g, '')}`;
}

function failure(what: string, cause: unknown): Error {
  const { code } = cause as NodeJS.ErrnoException;
  return refusal(`cannot ${what} (${code})${code === 'EACCES' ? ': run the command as root' : ''}`, cause);
}
