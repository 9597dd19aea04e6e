import { isObject } from '@coterie/contract/internal';
import type { SectionSchema } from '../configuration.js';
import { referenced } from '../schema-property.js';

/** The keywords whose schemas describe the same setting. A repeated setting is an array. */
const APPLICATORS = ['allOf', 'anyOf', 'oneOf', 'then', 'else', 'items', 'prefixItems'];

/** A setting or section, with every schema that may apply to it. It is secret if any of them says so. */
export class SchemaCursor {
  readonly isSecret: boolean;
  private readonly schemas: readonly SectionSchema[];

  constructor(
    private readonly root: SectionSchema,
    given: readonly unknown[] = [root],
    isInSecret = false,
  ) {
    const all = new Set(given.filter(isObject));
    for (const schema of all) {
      const dependent = Object.values(schema.dependentSchemas ?? {});
      const inner = [referenced(root, schema), ...dependent, ...APPLICATORS.flatMap((key) => schema[key])];
      for (const each of inner.filter(isObject)) all.add(each);
    }
    this.schemas = [...all];
    this.isSecret = isInSecret || this.schemas.some((schema) => schema['x-secret'] === true);
  }

  /** Whether the setting is a list of environment variables. */
  get hasVariables(): boolean {
    return this.schemas.some((schema) => schema['x-syntax'] === 'variable');
  }

  get isCommand(): boolean {
    return this.schemas.some((schema) => schema['x-syntax'] === 'command');
  }

  /** Whether the setting or section can be repeated. */
  get isList(): boolean {
    return this.schemas.some(({ type }) => type === 'array');
  }

  child(key: string): SchemaCursor {
    const schemas = this.schemas.flatMap((schema) => propertySchemas(schema, key));
    return new SchemaCursor(this.root, schemas, this.isSecret);
  }

  /** Whether the section has a setting of exactly this name. */
  declares(key: string): boolean {
    return this.schemas.some((schema) => declares(schema, key));
  }

  /** Whether the section accepts this name, perhaps by a pattern or because it accepts any. */
  accepts(key: string): boolean {
    const isClosed = this.schemas.some(({ type }) => type === 'object');
    return !isClosed || this.schemas.some((schema) => propertySchemas(schema, key).some(Boolean));
  }
}

/** Whether any setting of the schema is secret. */
export function hasSecrets(schema: unknown): boolean {
  return hasKeyword(schema, 'x-secret', true);
}

/** Whether any setting of the schema is a list of environment variables. */
export function hasVariables(schema: unknown): boolean {
  return hasKeyword(schema, 'x-syntax', 'variable');
}

function hasKeyword(schema: unknown, keyword: string, value: unknown): boolean {
  if (typeof schema !== 'object' || schema === null) return false;
  if ((schema as SectionSchema)[keyword] === value) return true;
  return Object.values(schema).some((inner) => hasKeyword(inner, keyword, value));
}

function declares({ properties }: SectionSchema, key: string): boolean {
  return isObject(properties) && Object.hasOwn(properties, key);
}

function propertySchemas(schema: SectionSchema, key: string): unknown[] {
  const found: unknown[] = Object.entries(schema.patternProperties ?? {})
    .filter(([pattern]) => new RegExp(pattern, 'u').test(key))
    .map(([, property]) => property);
  if (declares(schema, key)) found.push((schema.properties as SectionSchema)[key]);
  return found.length > 0 ? found : [schema.additionalProperties, schema.unevaluatedProperties];
}
