import { sep } from 'node:path';
import { CoterieError } from '@coterie/contract';
import { attempt, type PluginCode } from '@coterie/contract/internal';
import { below, originOf } from './frames.js';

/** The codes of the errors that Coterie's services and clients hand to their users. */
const FOR_USERS = /^COTERIE_E_(CALL|CLIENT|LOCK|OWNER)_/;

/** The names of the plugins whose files have the innermost frame of any. One module may define several. */
export function authorsOf(frames: readonly string[], plugins: readonly PluginCode[]): string[] {
  return innermost(frames, plugins, ({ directory, file }, frame) =>
    directory === undefined ? below(`${file}:`, frame) !== undefined : isIn(directory, frame),
  );
}

/** The same for their libraries. The executive may use these too, so its own frames rule them out. */
export function dependentsOf(frames: readonly string[], plugins: readonly PluginCode[]): string[] {
  if (frames.some((frame) => originOf(frame) === 'executive')) return [];
  return innermost(frames, plugins, (plugin, frame) =>
    (attempt(() => plugin.libraries?.()) ?? []).some((folder) => isIn(folder, frame)),
  );
}

/** Whether a plugin should have handled this error, although its stack may have only frames of Coterie. */
export function isForUsers(error: unknown): boolean {
  if (error instanceof CoterieError) return FOR_USERS.test(error.code);
  return error instanceof Error && error.name === 'AbortError';
}

function innermost(
  frames: readonly string[],
  plugins: readonly PluginCode[],
  has: (plugin: PluginCode, frame: string) => boolean,
): string[] {
  for (const frame of frames) {
    const found = originOf(frame) === 'foreign' ? plugins.filter((plugin) => has(plugin, frame)) : [];
    if (found.length > 0) return found.map(({ manifest }) => manifest.name);
  }
  return [];
}

function isIn(folder: string, frame: string): boolean {
  return below(folder + sep, frame)?.includes('node_modules') === false;
}
