import { resolve } from 'node:path';
import { Script } from 'node:vm';
import { CoterieError } from '@coterie/sdk';
import { serviceOf } from '@coterie/sdk/define';

export const KINDS = ['engine', 'transport', 'daemon', 'service'] as const;
export type Kind = (typeof KINDS)[number];

/** A project that is about to be written, with all choices made. */
export interface Project {
  readonly kind: Kind;
  /** The name of the npm package: `my-engine`, `@acme/my-engine`. */
  readonly packageName: string;
  /** The name without the scope. The plugin, its section of corosync.conf and its folder have it. */
  readonly name: string;
  readonly service: number;
  /** An absolute path. */
  readonly directory: string;
  /** Whether a daemon's packets are encrypted, with a new key. */
  readonly encrypt: boolean;
  /** Whether an engine has decorators and fixed layouts instead of `defineEngine`. */
  readonly lowLevel: boolean;
}

/** The name of the key file in the folder of a daemon. */
export const KEY = 'authkey';

/** The choices of an author. */
export interface Wishes {
  readonly kind: Kind;
  readonly packageName: string;
  readonly service?: number | undefined;
  readonly directory?: string | undefined;
  /** Applies to a daemon. The default is true. */
  readonly encrypt?: boolean | undefined;
  /** Applies to an engine. The default is false. */
  readonly lowLevel?: boolean | undefined;
}

/** Third parties can use numbers from 1024 on. */
const FIRST_SERVICE = 1024;
const LAST_SERVICE = 65_535;
const PACKAGE_NAME = /^(?:@[a-z0-9][a-z0-9._-]*\/)?([a-z][a-z0-9-]{1,39})$/;

/** @throws CoterieError COTERIE_E_GENERATE_NAME */
export function decide(
  { kind, packageName, service, directory, encrypt = true, lowLevel = false }: Wishes,
  from: string,
): Project {
  const name = nameOf(packageName);
  if (name === undefined) {
    throw refused(
      `"${packageName}" is not a valid name: it needs a lower-case letter, then 1 to 39 of a-z, 0-9 and -; it may begin with a scope like @acme/`,
    );
  }
  if (service !== undefined && !isService(service)) {
    throw refused(
      `${service} is not a service number for third parties: those are ${FIRST_SERVICE} to ${LAST_SERVICE}`,
    );
  }
  return {
    kind,
    packageName,
    name,
    service: service ?? serviceOf(packageName),
    directory: resolve(from, directory ?? name),
    encrypt: encrypt && kind === 'daemon',
    lowLevel: lowLevel && kind === 'engine',
  };
}

/** Returns the name of the plugin in a package; undefined if the name of the package does not allow one. */
export function nameOf(packageName: string): string | undefined {
  return PACKAGE_NAME.exec(packageName)?.[1];
}

export function isService(number: number): boolean {
  return Number.isInteger(number) && number >= FIRST_SERVICE && number <= LAST_SERVICE;
}

/** Returns `MyEngine` for `my-engine`. */
export function className(name: string): string {
  return name.replace(/(?:^|-)([a-z0-9]?)/g, (_, letter: string) => letter.toUpperCase());
}

/** Returns `myEngine` for `my-engine`, and `classEngine` for a name that cannot be declared, such as `class`. */
export function variableName(name: string): string {
  const variable = name.charAt(0) + className(name).slice(1);
  try {
    // The templates declare and import these names themselves.
    new Script(
      `'use strict'; let plugin, cluster, assert, defineEngine, engineConformance, describe, it, ${variable};`,
    );
    return variable === 'await' ? 'awaitEngine' : variable;
  } catch {
    return `${variable}Engine`;
  }
}

/** The name that `npm pack` gives to the tarball. */
export function tarball(packageName: string, version: string): string {
  return `${packageName.replace(/^@/, '').replace('/', '-')}-${version}.tgz`;
}

function refused(message: string): CoterieError {
  return new CoterieError('COTERIE_E_GENERATE_NAME', message);
}
