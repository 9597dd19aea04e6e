import type { Codec, Decoded } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';
import { socketTransports } from '@coterie/testkit';
import type { Fault } from './fault.js';
import type { ResultsData } from './results.js';
import type { Script } from './script.js';

const integer = { type: 'integer', minimum: 0, maximum: 2 ** 32 - 1 };
const number = { type: 'number' };
const time = { type: 'number', minimum: 0 };
const link = { type: 'integer', minimum: 0, maximum: 7 };
const share = { type: 'number', minimum: 0, maximum: 1 };
const text = { type: 'string' };
const node = { type: 'integer', minimum: 1, maximum: 2 ** 32 - 1 };
const nodes = { type: 'array', items: node };
const limit = { anyOf: [time, { type: 'null' }] };
const someNode = { anyOf: [node, { type: 'null' }] };
const flag = { type: 'boolean' };
const conditions = record(
  {},
  { cut: flag, flapping: time, loss: share, damage: share, delay: time, mtu: integer },
);
const loss = record(
  { rate: share },
  { from: node, to: node, largerThan: integer, kinds: { type: 'array', items: text } },
);

/** An object that has no further properties. */
function record(required: Record<string, object>, optional: Record<string, object> = {}): object {
  const properties = { ...required, ...optional };
  return { type: 'object', properties, required: Object.keys(required), additionalProperties: false };
}

const faults: Readonly<Record<Fault['kind'], Record<string, object>>> = {
  partition: { groups: { type: 'array', items: nodes } },
  oneWay: { from: node, to: node },
  mesh: { from: node, to: node },
  mute: { node },
  deafen: { node },
  heal: {},
  loss: { loss },
  duplication: { rate: share },
  reordering: { rate: share, lateness: time },
  jitter: { time },
  bandwidth: { bytes: limit },
  crash: { node },
  crashBehindToken: { node },
  kill: { node },
  respawn: { node },
  leave: { node },
  restart: { node },
  start: { node },
  diskFull: { node },
  syncFailure: { node },
  pause: { node, time },
  stall: { node, time },
  wallClock: { node, time: number },
  damage: { node, how: { enum: ['missing', 'short', 'older'] } },
  slowClient: { node, group: text, pace: limit },
  deadClient: { node, group: text },
  groupLeave: { node, group: text },
  reload: { token: { type: 'integer', minimum: 1, maximum: 2 ** 31 } },
  link: {
    link,
    from: someNode,
    to: someNode,
    bothWays: flag,
    conditions,
  },
  interface: { node, link, mtu: limit },
  newKey: { key: integer, pace: time },
  intruder: { node, link, time, bytes: integer },
  wrongKey: { node },
  nothing: {},
};

const fault = {
  type: 'object',
  properties: { kind: { enum: Object.keys(faults) } },
  required: ['kind'],
  allOf: Object.entries(faults).map(([kind, properties]) => ({
    if: { type: 'object', properties: { kind: { const: kind } } },
    then: record({ kind: {}, ...properties }),
  })),
};

const transport = { enum: Object.keys(socketTransports) };
const sections = {
  type: 'object',
  additionalProperties: { type: 'object', additionalProperties: { anyOf: [text, number] } },
};
const setting = record(
  { nodes: { anyOf: [node, { ...nodes, minItems: 1, uniqueItems: true }] } },
  {
    seed: integer,
    uptime: integer,
    startSeq: integer,
    transport,
    links: { type: 'integer', minimum: 1, maximum: 8 },
    config: sections,
    nodelist: sections,
  },
);

const schedule = {
  cluster: setting,
  token: { type: 'integer', minimum: 1 },
  forgetful: flag,
  latency: time,
  talk: record({
    seed: integer,
    every: { type: 'number', exclusiveMinimum: 0 },
    chance: share,
    size: node,
    share,
  }),
  ring: flag,
  steps: { type: 'array', items: record({ at: time, fault }) },
};
/** Older files of schedules lack `windows` and `safe`. */
const script = record(schedule, { windows: { type: 'object', additionalProperties: integer }, safe: share });

const ranges = { type: 'array', items: { type: 'array', items: integer, minItems: 2, maxItems: 2 } };
const results = {
  format: { const: 1 },
  code: record({ version: text, hash: text }),
  machines: {
    type: 'array',
    items: record({ processor: text, cores: integer, workers: integer, system: text, node: text }),
  },
  figures: record({
    random: time,
    exhaustive: time,
    events: time,
    packets: time,
    simulated: time,
    seconds: time,
  }),
  seeds: ranges,
  exhaustive: ranges,
  coverage: { type: 'object', additionalProperties: { type: 'object', additionalProperties: time } },
  failures: {
    type: 'array',
    items: record({ name: text, kind: { enum: ['violation', 'crash', 'hang'] }, what: text }, { script }),
  },
};

/**
 * Decodes the content of a file that contains a script. The result holds either the script or the reason why the
 * content is invalid.
 */
export function decodeScript(bytes: Uint8Array): Decoded<Script> {
  return decode(json<Script>(script), bytes);
}

/** The results that a file holds, or why there are none. */
export function decodeResults(bytes: Uint8Array): Decoded<ResultsData> {
  return decode(json<ResultsData>(record(results, { transport })), bytes);
}

function decode<T>(codec: Codec<T>, { buffer, byteOffset, length }: Uint8Array): Decoded<T> {
  return codec.decode(new DataView(buffer, byteOffset, length), 0, length);
}
