import type { EngineDescription } from '@coterie/sdk/define';
import { EVENT_STREAM, PROBLEM_JSON } from './client/protocol.js';

const JSON_TYPE = 'application/json';
const STREAM = { [EVENT_STREAM]: { schema: { type: 'string' } } };
const RESULT = { [JSON_TYPE]: { schema: {} } };
const FAILURES = { default: { $ref: '#/components/responses/Problem' } };

const COMPONENTS = {
  securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
  parameters: {
    IdempotencyKey: {
      name: 'Idempotency-Key',
      in: 'header',
      description:
        'For 24 hours after a success, the same call with this key gets its result and does not run, on any node.',
      schema: { type: 'string', minLength: 1, maxLength: 255 },
    },
  },
  responses: {
    Problem: {
      description: 'The call has failed, or its outcome is unknown.',
      content: {
        [PROBLEM_JSON]: {
          schema: {
            type: 'object',
            required: ['title', 'status', 'code', 'detail', 'mayHaveTakenEffect'],
            properties: {
              title: { type: 'string' },
              status: { type: 'integer' },
              code: { type: 'string' },
              detail: { type: 'string' },
              mayHaveTakenEffect: { type: 'boolean' },
              suspect: { type: 'boolean', description: 'Repeat the call with the header coterie-suspect.' },
              data: { type: 'object', description: 'The fields of the error that the handler has thrown.' },
            },
          },
        },
      },
    },
  },
};

/** An OpenAPI 3.1 document, whose paths are relative to its own address. */
export function openApiOf(engines: readonly EngineDescription[]): object {
  const paths: Record<string, object> = {};
  const schemas: Record<string, object> = {};
  for (const engine of engines) {
    const { name, commands, queries, events, tables } = engine;
    for (const method of [...commands, ...queries]) {
      const id = `${name}.${method.replace(/[^\w]/g, (character) => `-${character.charCodeAt(0)}-`)}`;
      const pointer = `#/components/schemas/${id}`;
      schemas[id] = argumentsSchema(engine, method, pointer);
      const content = { [JSON_TYPE]: { schema: { $ref: pointer } } };
      const operation = { operationId: id, tags: [name] };
      const path = `/${name}/${encodeURIComponent(method)}`;
      if (queries.includes(method)) {
        const responses = {
          200: {
            description: 'The result. As server-sent events: now, and after each change.',
            content: { ...RESULT, ...STREAM },
          },
          ...FAILURES,
        };
        paths[path] = {
          get: { ...operation, parameters: [{ name: 'args', in: 'query', content }], responses },
          post: { ...operation, operationId: `${id}.post`, requestBody: { content }, responses },
        };
      } else {
        const parameters = tables === undefined ? [] : [{ $ref: '#/components/parameters/IdempotencyKey' }];
        const responses = { 200: { description: 'The result.', content: RESULT }, ...FAILURES };
        paths[path] = { post: { ...operation, parameters, requestBody: { content }, responses } };
      }
    }
    for (const event of events) {
      const responses = {
        200: { description: 'The payload of each event from now on.', content: STREAM },
        ...FAILURES,
      };
      paths[`/${name}/events/${encodeURIComponent(event)}`] = {
        get: { operationId: `${name}.events.${event}`, tags: [name], responses },
      };
    }
  }
  return {
    openapi: '3.1.0',
    info: { title: engines.map(({ name }) => name).join(', '), version: '1' },
    servers: [{ url: '.' }],
    security: [{ token: [] }],
    paths,
    components: { ...COMPONENTS, schemas },
  };
}

function argumentsSchema(
  { argumentSchemas = {} }: EngineDescription,
  method: string,
  pointer: string,
): object {
  const given = Object.hasOwn(argumentSchemas, method) ? argumentSchemas[method]! : undefined;
  if (given === undefined) return { type: 'array', items: {} };
  const prefixItems = given.map((schema, at) => embedded(schema, `${pointer}/prefixItems/${at}`));
  return { type: 'array', ...(given.length > 0 && { prefixItems }), maxItems: given.length };
}

/** A schema's references to itself have to lead to its place in the document. */
function embedded({ $schema: _, ...schema }: { $schema?: unknown }, pointer: string): object {
  const moved = (key: string, value: unknown): unknown =>
    key === '$ref' && typeof value === 'string' && /^#(\/|$)/.test(value) ? pointer + value.slice(1) : value;
  return '$id' in schema ? schema : (JSON.parse(JSON.stringify(schema, moved)) as object);
}
