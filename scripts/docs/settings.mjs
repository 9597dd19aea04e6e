/** The settings of corosync.conf, from the schemas that check it: for docs/reference/configuration.md and the manual. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { coreSchemas } from '@coterie/config';

const packages = join(import.meta.dirname, '../..', 'packages');

/**
 * Lists all sections, each before those within it. A section has its `path`, its `description` if it has one, and its
 * `settings`: `key`, `facts` (what is allowed, the default) and `description`. In facts, literal words are in
 * backticks. `repeated`: the file can have several sections with this path.
 */
export function sections() {
  const all = [...coreSchemas, ...pluginSchemas()].flatMap(([name, schema]) => section([name], schema));
  const settingsOf = (path) => all.find((each) => each.path.join('.') === path).settings;
  for (const { totem, interface: link } of transports()) {
    describe(settingsOf('totem'), totem);
    describe(settingsOf('totem.interface'), link);
  }
  return all;
}

/** The capabilities of the transports of this project. */
function transports() {
  return readdirSync(packages).flatMap((name) => {
    const { transports = [] } =
      JSON.parse(readFileSync(join(packages, name, 'package.json'), 'utf8')).coterie ?? {};
    return Array.isArray(transports) ? [] : Object.values(transports);
  });
}

/** Adds the keys that a transport declares, with their descriptions and defaults. */
function describe(settings, properties = {}) {
  for (const setting of section([], { properties })[0].settings) {
    const known = settings.findIndex(({ key }) => key === setting.key);
    settings[known < 0 ? settings.length : known] = setting;
  }
}

/** The sections of the plugins of this project. */
function pluginSchemas() {
  return readdirSync(packages)
    .sort()
    .map((name) => join(packages, name))
    .filter((folder) => existsSync(join(folder, 'config.schema.json')))
    .map((folder) => {
      const { coterie } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
      return [coterie.name, JSON.parse(readFileSync(join(folder, 'config.schema.json'), 'utf8'))];
    });
}

function section(path, schema, repeated = false) {
  const required = new Set(schema.required ?? []);
  const patterns = Object.entries(schema.patternProperties ?? {});
  const entries = [
    ...Object.entries(schema.properties ?? {}),
    ...patterns.map(([pattern, property]) => [patternKey(pattern), property]),
  ];
  const settings = entries
    .filter(([, property]) => !isSection(property))
    .map(([key, property]) => ({
      key,
      facts: facts(property, required.has(key)),
      description: property.description ?? property.items?.description,
    }));
  const inner = entries
    .filter(([, property]) => isSection(property))
    .flatMap(([key, property]) =>
      section([...path, key], { ...property, ...property.items }, repeated || property.type === 'array'),
    );
  return [{ path, description: schema.description, settings, repeated }, ...inner];
}

/** Prints a pattern for keys, such as `exec_.+`, as people write it. */
function patternKey(pattern) {
  return pattern.replace(/^\^|\$$/g, '').replace('.+', 'NAME');
}

function isSection(property) {
  const { type } = property.type === 'array' ? property.items : property;
  return type === 'object';
}

function facts(property, required) {
  const all = [values(property)];
  if (property.default !== undefined) all.push(`default \`${property.default}\``);
  if (required) all.push('required');
  if (property.type === 'array') all.push('can be repeated');
  return all.filter((fact) => fact !== '');
}

/** The restrictions of a text. */
function values(property) {
  const {
    anyOf,
    const: only,
    enum: choices,
    type,
    minimum,
    maximum,
    'x-unit': unit,
  } = property.items ?? property;
  if (anyOf !== undefined) return anyOf.map(values).join(', ');
  if (only !== undefined) return `\`${only}\``;
  if (choices !== undefined) return choices.map((choice) => `\`${choice}\``).join(', ');
  if (type !== 'integer') return '';
  const least = minimum ?? 0;
  const range = maximum === undefined || maximum === 2 ** 32 - 1 ? `from ${least}` : `${least} to ${maximum}`;
  return [range === 'from 0' ? 'number' : `number ${range}`, ...(unit === undefined ? [] : [unit])].join(
    ', ',
  );
}
