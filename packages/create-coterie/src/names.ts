/*
 * A plugin's name is also that of its package, its engine, its section of corosync.conf and its commands. This package
 * is installed without the others, so it lists their names. names.test.ts finds any that are missing.
 */
import { isBuiltin } from 'node:module';
import { OWN_NAME } from './install/own-packages.js';
import type { Wishes } from './project.js';

const PACKAGE_NAME = /^(?:@[a-z0-9][a-z0-9._-]*\/)?([a-z][a-z0-9-]{1,39})$/;

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

const TOOLS = words('@types/mocha @types/node mocha oxlint oxlint-tsgolint typescript');
const BUILT_IN = words(`
  admin cfg checkpoints cluster-map cmap confdb cpg history http iba knet locks member metrics qb quorum reload sam
  store udp udpu votequorum web ykd`);
/** The sections of the daemon itself, and the prefixes of the database under which a section cannot put its settings. */
const SECTIONS = words(`
  cluster logging nodelist nozzle pload readers resources runtime stats system totem uidgid`);
const COMMANDS = words(`
  accept-rows action backup call changes check clock complete config dashboard db delete-row dev doctor drop-table
  events exec export force generate groups help import inspect keygen kill lock logs plugins report restore rollout
  rollout-node rotate-key set-row shutdown sql status top undo why`);
const UNITS = words('corosync coterie');

/** Returns the name of the plugin in a package, which is the name without its scope. */
export function nameOf(packageName: string): string {
  return packageName.slice(packageName.indexOf('/') + 1);
}

/** Returns why a project cannot have this name, and what to do; undefined if it can. */
export function faultOfName({ kind, packageName, lowLevel }: Wishes): string | undefined {
  if (!PACKAGE_NAME.test(packageName))
    return `"${packageName}" is not a valid name: it needs a lower-case letter, then 1 to 39 of a-z, 0-9 and -; it may begin with a scope like @acme/`;
  const name = nameOf(packageName);
  const taken = (what: string): string =>
    `"${name}" is the name of ${what}: choose another one, such as my-${name}`;
  const shadowed = (what: string): string =>
    `"${packageName}" is the name of ${what}: choose another one, or add a scope, as in @acme/${name}`;
  if (OWN_NAME.test(packageName))
    return `"${packageName}" is reserved for a package of Coterie: choose another name`;
  // Nothing imports a daemon, and it has no manifest.
  if (kind === 'daemon')
    return UNITS.includes(name) ? taken('a systemd unit that the unit of this daemon would hide') : undefined;
  if (BUILT_IN.includes(name)) return taken('a built-in plugin, engine or transport');
  if (SECTIONS.includes(name))
    return taken('a section of corosync.conf or of the database that the daemon uses itself');
  if (kind === 'engine' && lowLevel && COMMANDS.includes(name))
    return taken('a command of coterie, which would hide the commands of this engine');
  if (isBuiltin(packageName)) return shadowed('a module of Node.js, which every import would load instead');
  return TOOLS.includes(packageName) ? shadowed('a dependency of the project') : undefined;
}
