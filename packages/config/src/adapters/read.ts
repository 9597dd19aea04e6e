import { isUtf8 } from 'node:buffer';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CoterieError } from '@coterie/contract';
import { decodeText, isOfProxmox } from '@coterie/contract/host';
import { SPECIAL_FILE } from '@coterie/contract/internal';
import type { Loaded, LoadInput, SourceFile } from '../configuration.js';
import { declarationsOf, type Installed } from '../installed.js';
import { keyFileOf } from '../key.js';
import { loadConfiguration } from '../load.js';
import { namesToResolve } from '../names-to-resolve.js';
import { isReadableByOthers } from './exposure.js';
import { type HostOptions, readHost } from './host.js';
import { readKeyFile } from './key-file.js';
import { settingSources } from './setting-sources.js';

/** The problems that say that no plugin has a transport or a section. */
const NO_PLUGIN = new Set([
  'COTERIE_E_CONFIG_TRANSPORT',
  'COTERIE_E_CONFIG_SECTION',
  'COTERIE_W_CONFIG_UNOWNED',
]);

/** The places of the configuration and of the plugins. */
export interface Place {
  /** Path of corosync.conf. */
  readonly config: string;
  /** Folder of the daemon's project. */
  readonly project: string;
  /** `--node` */
  readonly node: string | undefined;
}

/**
 * Reads the configuration file and makes all checks.
 * @param strict no daemon starts with it now: problems with which one would start are errors too
 * @param running at a reload, the id of this daemon's node
 * @param text is checked instead of the text of the file
 * @throws CoterieError COTERIE_E_CONFIG_READ
 */
export async function readConfiguration(
  place: Place,
  plan: Installed,
  strict = false,
  {
    running,
    text,
    withholds,
    ...options
  }: HostOptions & Pick<LoadInput, 'withholds'> & { readonly running?: number; readonly text?: string } = {},
): Promise<Loaded> {
  const sources = {
    ...readSource(place.config),
    ...(text === undefined ? {} : { text, isLegacy: false }),
    ...declarationsOf(plan),
    running,
    uidgidFiles: readFolder(join(dirname(place.config), 'uidgid.d')),
    ...(place.node === undefined ? {} : { node: place.node }),
  };
  const keyFile = keyFileOf(sources);
  const loaded = loadConfiguration({
    ...sources,
    strict,
    withholds,
    isOfProxmox: isOfProxmox(place.config),
    // Only the daemon states a purpose.
    sources: settingSources(dirname(place.config), options.purpose !== undefined),
    host: await readHost(namesToResolve(sources), options),
    // Read it last, so that the key is not in memory while names are resolved.
    ...(keyFile === undefined ? {} : { key: readKeyFile(keyFile) }),
  });
  if (!plan.isIncomplete) return loaded;
  return { ...loaded, problems: loaded.problems.filter(({ code }) => !NO_PLUGIN.has(code)) };
}

/**
 * Returns the text of a configuration file. corosync accepts any bytes, so a file that is not UTF-8 counts as Latin-1.
 * Comments count too: state folders and running nodes know the cluster's name as it was decoded by this rule.
 */
export function textOf(bytes: Buffer): Pick<SourceFile, 'text' | 'isLegacy'> {
  return isUtf8(bytes) ? { text: decodeText(bytes) } : { text: bytes.toString('latin1'), isLegacy: true };
}

function readSource(file: string): SourceFile {
  try {
    const readableByOthers = isReadableByOthers(file, statSync(file, SPECIAL_FILE));
    return { file, ...textOf(readFileSync(file)), readableByOthers };
  } catch (cause) {
    throw new CoterieError('COTERIE_E_CONFIG_READ', `cannot read ${file}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** The files in a folder, and those to which its links lead, as corosync reads them. */
function readFolder(folder: string): SourceFile[] {
  const status = (path: string) => statSync(path, { ...SPECIAL_FILE, throwIfNoEntry: false });
  if (!status(folder)?.isDirectory()) return [];
  const paths = readdirSync(folder).map((name) => join(folder, name));
  return paths.filter((path) => status(path)?.isFile()).map(readSource);
}
