import { resolve } from 'node:path';
import { Script } from 'node:vm';
import { CoterieError } from '@coterie/sdk';
import { serviceOf } from '@coterie/sdk/define';
import { faultOfName, nameOf } from './names.js';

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
/** The templates declare or import these names themselves, or TypeScript reserves them. */
const IDENTIFIERS =
  'assert, c, cluster, defineEngine, demands, describe, engineConformance, globalThis, it, plugin, table';

/** @throws CoterieError COTERIE_E_GENERATE_NAME */
export function decide(
  { kind, packageName, service, directory, encrypt = true, lowLevel = false }: Wishes,
  from: string,
): Project {
  const fault = faultOfName({ kind, packageName, lowLevel });
  if (fault !== undefined) throw refused(fault);
  const name = nameOf(packageName);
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

export function isService(number: number): boolean {
  return Number.isInteger(number) && number >= FIRST_SERVICE && number <= LAST_SERVICE;
}

/** Returns `MyEngine` for `my-engine`, to which the templates append a word. `ServiceEngine` is a decorator of the SDK. */
export function className(name: string): string {
  const prefix = pascalCase(name);
  return prefix === 'Service' ? 'MyService' : prefix;
}

function pascalCase(name: string): string {
  return name.replace(/(?:^|-)([a-z0-9]?)/g, (_, letter: string) => letter.toUpperCase());
}

/** Returns `myEngine` for `my-engine`, and `classEngine` for a name that cannot be declared, such as `class`. */
export function variableName(name: string): string {
  const variable = name.charAt(0) + pascalCase(name).slice(1);
  try {
    new Script(`'use strict'; let ${IDENTIFIERS}, ${variable};`);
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
