import { isObject } from '@coterie/contract/internal';
import type { SectionSchema } from './configuration.js';

/**
 * The schema of a property. `{}`: the object's schema says nothing about it.
 * @param root the whole schema, from which references start
 */
export function propertySchema(root: SectionSchema, schema: SectionSchema, key: string): SectionSchema {
  const { properties, patternProperties } = schema;
  if (isObject(properties) && Object.hasOwn(properties, key)) return resolved(root, properties[key]);
  const patterns = isObject(patternProperties) ? Object.keys(patternProperties) : [];
  const pattern = patterns.find((each) => new RegExp(each, 'u').test(key));
  if (pattern === undefined) return resolved(root, schema.additionalProperties);
  return resolved(root, (patternProperties as SectionSchema)[pattern]);
}

/** The schemas of which a value has to fit one. Returns undefined if there is no choice. */
export function choicesOf(schema: SectionSchema): readonly SectionSchema[] | undefined {
  return (schema.anyOf ?? schema.oneOf) as readonly SectionSchema[] | undefined;
}

/** The schema of the items of an array. */
export function itemSchema(root: SectionSchema, schema: SectionSchema): SectionSchema {
  return resolved(root, schema.items);
}

/** Follows references within the schema (`#/$defs/...`). */
function resolved(root: SectionSchema, schema: unknown): SectionSchema {
  let here = schema;
  for (let hops = 0; hops < 16 && isObject(here) && typeof here.$ref === 'string'; hops++)
    here = referenced(root, here);
  return isObject(here) ? here : {};
}

/** The target of a schema's `$ref`, if that is within `root`. */
export function referenced(root: SectionSchema, { $ref }: SectionSchema): unknown {
  if (typeof $ref !== 'string' || !$ref.startsWith('#/')) return undefined;
  let target: unknown = root;
  for (const part of $ref.slice(2).split('/')) target = isObject(target) ? target[part] : undefined;
  return target;
}
