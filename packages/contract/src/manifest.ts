import type { ErrorObject, ValidateFunction } from 'ajv/dist/2020.js';
import { createAjv, precompiled } from './plugin/schema-validators.js';
import {
  capabilitiesSchema,
  capabilityConflicts,
  type TransportCapabilities,
} from './plugin/transport-capabilities.js';

export type { TransportCapabilities, TransportKeys } from './plugin/transport-capabilities.js';

/** A service engine of a plugin, and the wire versions that it supports. */
export interface ManifestService {
  readonly name: string;
  readonly number: number;
  readonly wire: { readonly min: number; readonly max: number };
}

/** A plugin's manifest: the `coterie` key of its package.json, validated and with defaults filled in. */
export interface Manifest {
  readonly manifest: 1;
  readonly kind: 'engine' | 'transport' | 'ipc' | 'service';
  readonly name: string;
  /** The path of the module that exports `plugin`, relative to the package. */
  readonly entry: string;
  /** The range of `@coterie/sdk` versions that the plugin works with, such as `^1.2.0`. */
  readonly sdk: string;
  readonly services: readonly ManifestService[];
  /** The names of the plugin's transports, which `totem.transport` can select. */
  readonly transports: readonly string[];
  /**
   * The capabilities of each transport, keyed by its name. Absent if `transports` in the manifest is a plain list of
   * names.
   */
  readonly transportCapabilities?: Readonly<Record<string, TransportCapabilities>>;
  /** The capabilities that the plugin provides, each in the form `name@major`. */
  readonly provides: readonly string[];
  readonly requires: readonly string[];
  readonly optional: readonly string[];
  /** The path of the JSON Schema for the plugin's section of corosync.conf, relative to the package. */
  readonly config: string | undefined;
  /**
   * The path of the folder that contains the plugin's `coterie` subcommands, relative to the package. The daemon never
   * loads these commands.
   */
  readonly commands?: string;
  /**
   * The path of the module that exports `check` for `coterie doctor`, relative to the package. The daemon never loads
   * this module.
   */
  readonly doctor?: string;
  /**
   * The name of the plugin's own subfolder of the state folder. `coteried -t` warns if this subfolder is not writable.
   */
  readonly folder?: string;
}

/**
 * The key as its author writes it, with optional parts left out. A plugin with one engine has it under `service`, and
 * may leave out its name.
 */
interface Written extends Partial<Omit<Manifest, 'services' | 'transports'>> {
  readonly transports?: string[] | Record<string, TransportCapabilities>;
  readonly service?: WrittenService;
  readonly services?: readonly WrittenService[];
}
type WrittenService = Partial<ManifestService> & Pick<ManifestService, 'number'>;

const NAME = '[a-z][a-z0-9-]{1,39}';
const RELATIVE = '\\./(?!\\.\\.(/|$))(?!.*/\\.\\.(/|$))[^\\\\]+';
const VERSION = '\\d+(\\.(\\d+|x|\\*)){0,2}(-[0-9A-Za-z.-]+)?';
const BOUNDED = `([~^=]?${VERSION}|>=?${VERSION} <=?${VERSION}|${VERSION} - ${VERSION})`;

/** Each description completes a sentence: "`coterie.name` is …, which is not a name". */
const name = {
  type: 'string',
  pattern: `^${NAME}$`,
  description: 'a name: a lower-case letter, then 1 to 39 of a-z, 0-9 and -',
};
const wireVersion = {
  type: 'integer',
  minimum: 1,
  maximum: 255,
  description: 'a version of messages, 1 to 255',
};
const capabilities = {
  type: 'array',
  items: {
    type: 'string',
    pattern: `^${NAME}@[1-9][0-9]{0,4}$`,
    description: 'a capability like "counter@1"',
  },
  uniqueItems: true,
  description: 'a list of different capabilities like ["counter@1"]',
};
const service = {
  type: 'object',
  properties: {
    name,
    number: {
      type: 'integer',
      minimum: 0,
      maximum: 65535,
      description:
        "a service number: 0 to 63 are corosync's own, 64 to 1023 Coterie's, 1024 to 65535 are for everybody",
    },
    wire: {
      type: 'object',
      properties: { min: wireVersion, max: wireVersion },
      required: ['min', 'max'],
      additionalProperties: false,
      description: 'a range of versions like { "min": 1, "max": 1 }',
    },
  },
  required: ['number'],
  additionalProperties: false,
  description: 'a service like { "number": 1027, "wire": { "min": 1, "max": 1 } }',
};

/**
 * The JSON Schema (draft 2020-12) of the `coterie` key, for editors and tools. {@link validateManifest} performs
 * additional checks that a schema cannot express.
 */
export const manifestSchema = {
  $schema: 'https://json-schema.org/draft/2020-12/schema',
  type: 'object',
  properties: {
    manifest: { const: 1, description: '1, the version of the manifest that this SDK knows' },
    kind: {
      enum: ['engine', 'transport', 'ipc', 'service'],
      description: '"engine", "transport", "ipc" or "service"',
    },
    name,
    entry: {
      type: 'string',
      pattern: `^${RELATIVE}\\.[cm]?js$`,
      description: 'the path of a module within the package like "./dist/plugin.js"',
    },
    sdk: {
      type: 'string',
      maxLength: 200,
      pattern: `^${BOUNDED}( \\|\\| ${BOUNDED})*$`,
      description: 'a range of SDK versions with both ends like "^1.2.0" or ">=1.2.0 <3.0.0"',
    },
    service,
    services: {
      type: 'array',
      items: { ...service, required: ['name', 'number'] },
      minItems: 1,
      description: 'a list of services like [{ "name": "counter", "number": 1027 }]',
    },
    transports: {
      type: ['array', 'object'],
      items: name,
      minItems: 1,
      uniqueItems: true,
      propertyNames: name,
      minProperties: 1,
      additionalProperties: capabilitiesSchema,
      description:
        'a list of different names that totem.transport can select, or an object with the capabilities of each',
    },
    provides: capabilities,
    requires: capabilities,
    optional: capabilities,
    config: {
      type: 'string',
      pattern: `^${RELATIVE}\\.json$`,
      description: 'the path of a JSON Schema within the package like "./config.schema.json"',
    },
    commands: {
      type: 'string',
      pattern: `^${RELATIVE}$`,
      description: 'the path of a folder within the package like "./dist/cli/commands"',
    },
    folder: {
      type: 'string',
      pattern: '^[a-z][a-z0-9-]*$',
      description: 'the name of a folder like "history"',
    },
    doctor: {
      type: 'string',
      pattern: `^${RELATIVE}\\.[cm]?js$`,
      description: 'the path of a module within the package like "./dist/cli/doctor.js"',
    },
  },
  required: ['manifest', 'kind', 'name', 'entry', 'sdk'],
  additionalProperties: false,
  allOf: [
    { if: kindIs('engine'), then: { anyOf: [{ required: ['service'] }, { required: ['services'] }] } },
    { if: kindIs('transport'), then: { required: ['transports'] } },
    {
      if: kindIs('transport', 'ipc', 'service'),
      then: { properties: { service: misplaced('engine'), services: misplaced('engine') } },
    },
    { if: kindIs('engine', 'ipc', 'service'), then: { properties: { transports: misplaced('transport') } } },
    {
      if: { required: ['services'] },
      then: { properties: { service: { not: {}, description: 'allowed beside coterie.services' } } },
    },
  ],
  description: 'an object',
};

function kindIs(...some: Manifest['kind'][]): object {
  return { properties: { kind: { enum: some } }, required: ['kind'] };
}

function misplaced(kind: Manifest['kind']): object {
  return { not: {}, description: `allowed: it is for kind "${kind}" only` };
}

const options = {
  allErrors: true,
  verbose: true,
  strictTypes: false,
  // The schema is part of this file: checking it takes longer than compiling it.
  validateSchema: false,
};
const validators = new URL('validators.cjs', import.meta.url);
let fits: ValidateFunction<Written> | undefined;

/**
 * Validates the `coterie` key of a package.json. Returns either the manifest or a list of problems. Each problem is a
 * sentence that names the invalid key.
 */
export function validateManifest(
  json: unknown,
): { readonly manifest: Manifest } | { readonly problems: readonly string[] } {
  fits ??=
    precompiled<Written>(validators, manifestSchema, options) ??
    createAjv(options).compile<Written>(manifestSchema);
  if (!fits(json)) return { problems: describe(fits.errors ?? []) };
  const written = json as Written & Pick<Manifest, 'manifest' | 'kind' | 'name' | 'entry' | 'sdk'>;
  // The schema refuses unknown keys, so the others are all keys of a manifest.
  const { service: only, services: several = [], transports = [], ...others } = written;
  const services = (only ? [only] : several).map((given) => ({
    name: given.name ?? written.name,
    number: given.number,
    wire: given.wire ?? { min: 1, max: 1 },
  }));
  const declared = Array.isArray(transports) ? [] : Object.entries(transports);
  const problems = [...conflicts(services), ...declared.flatMap(capabilityConflicts)];
  if (problems.length > 0) return { problems };
  return {
    manifest: {
      ...others,
      services,
      ...(Array.isArray(transports)
        ? { transports }
        : { transports: Object.keys(transports), transportCapabilities: transports }),
      provides: written.provides ?? [],
      requires: written.requires ?? [],
      optional: written.optional ?? [],
      config: written.config,
    },
  };
}

/** Finds conflicts that a schema cannot express. */
function conflicts(services: readonly ManifestService[]): string[] {
  const problems: string[] = [];
  services.forEach(({ name, number, wire }, i) => {
    if (wire.min > wire.max) {
      problems.push(
        `coterie.services: service ${number} speaks versions ${wire.min} to ${wire.max}, which is none`,
      );
    }
    for (const other of services.slice(0, i)) {
      if (other.number === number) problems.push(`coterie.services: two services have the number ${number}`);
      if (other.name === name) {
        problems.push(`coterie.services: services ${other.number} and ${number} are both named "${name}"`);
      }
    }
  });
  return problems;
}

/** One sentence for each key at fault, in the order of the keys. */
function describe(errors: readonly ErrorObject[]): string[] {
  const sentences = new Map<string, string>();
  for (const error of errors) {
    // These only report that a branch did not fit; the errors within the branch say why.
    if (['if', 'anyOf', 'propertyNames'].includes(error.keyword)) continue;
    const [path, sentence] = describeOne(error);
    if (!sentences.has(path)) sentences.set(path, `${path} ${sentence}`);
  }
  return [...sentences.values()];
}

type Described = { description?: string; properties?: Record<string, Described> };

function describeOne({ keyword, instancePath, params, parentSchema, data }: ErrorObject): [string, string] {
  const path = `coterie${instancePath.replace(/\/(\d+)/g, '[$1]').replaceAll('/', '.')}`;
  const schema = parentSchema as Described;
  if (keyword === 'required') {
    const key = (params as { missingProperty: string }).missingProperty;
    const properties: Record<string, Described> = schema.properties ?? manifestSchema.properties;
    return [`${path}.${key}`, `is missing; it must be ${properties[key]?.description}`];
  }
  if (keyword === 'additionalProperties') {
    const key = (params as { additionalProperty: string }).additionalProperty;
    return [`${path}.${key}`, `is not known; known are ${Object.keys(schema.properties ?? {}).join(', ')}`];
  }
  return [path, `is ${excerpt(data)}, which is not ${schema.description}`];
}

function excerpt(data: unknown): string {
  const text = JSON.stringify(data) ?? 'nothing';
  return text.length <= 60 ? text : `${text.slice(0, 57)}...`;
}
