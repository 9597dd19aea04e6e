import type { EngineDescription } from '@coterie/sdk/define';
import { EVENT_STREAM, LINEARIZABLE_HEADER, PROBLEM_JSON } from './client/protocol.js';
import { embedded } from './embedded-schema.js';

const JSON_TYPE = 'application/json';
const STREAM = { [EVENT_STREAM]: { schema: { type: 'string' } } };

/** A string, because generated clients would send an array as one parameter for each item, without their types. */
const ARGS = {
  name: 'args',
  in: 'query',
  description:
    'The arguments as the text of a JSON array, such as ["tea"]. POST takes them with their types.',
  schema: { type: 'string', contentMediaType: JSON_TYPE },
};

const COMPONENTS = {
  securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
  parameters: {
    Linearizable: {
      name: LINEARIZABLE_HEADER,
      in: 'header',
      description:
        "With false, the query relies on its node's lease instead of sending a message through the ring, which is faster.",
      schema: { type: 'boolean', default: true },
    },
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
    const { name, commands, queries, events, resultSchemas = {} } = engine;
    for (const method of [...commands, ...queries]) {
      const id = `${name}.${method.replace(/[^\w]/g, (character) => `-${character.charCodeAt(0)}-`)}`;
      const pointer = `#/components/schemas/${id}`;
      schemas[id] = argumentsSchema(engine, method, pointer);
      const content = { [JSON_TYPE]: { schema: { $ref: pointer } } };
      const resultPointer = `${pointer}.result`;
      const returns = Object.hasOwn(resultSchemas, method) ? resultSchemas[method] : undefined;
      if (returns !== undefined) schemas[`${id}.result`] = embedded(returns, resultPointer);
      const result = { [JSON_TYPE]: { schema: returns === undefined ? {} : { $ref: resultPointer } } };
      const operation = { operationId: id, tags: [name] };
      const path = `/${name}/${encodeURIComponent(method)}`;
      if (queries.includes(method)) {
        // With a second content type, generators would make the method a stream.
        const description = `The result. With "Accept: ${EVENT_STREAM}", as server-sent events: now, and after each change.`;
        const responses = responsesOf(description, result);
        const parameters = [{ $ref: '#/components/parameters/Linearizable' }];
        paths[path] = {
          get: { ...operation, parameters: [ARGS, ...parameters], responses },
          post: { ...operation, operationId: `${id}.post`, parameters, requestBody: { content }, responses },
        };
      } else {
        const parameters = [{ $ref: '#/components/parameters/IdempotencyKey' }];
        const responses = responsesOf('The result.', result);
        paths[path] = { post: { ...operation, parameters, requestBody: { content }, responses } };
      }
    }
    for (const event of events) {
      const responses = responsesOf('The payload of each event from now on.', STREAM);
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

function responsesOf(description: string, content: object): object {
  return { 200: { description, content }, default: { $ref: '#/components/responses/Problem' } };
}

function argumentsSchema(
  { argumentSchemas = {}, requiredArguments = {} }: EngineDescription,
  method: string,
  pointer: string,
): object {
  const given = Object.hasOwn(argumentSchemas, method) ? argumentSchemas[method]! : undefined;
  if (given === undefined) return { type: 'array', items: {} };
  const prefixItems = given.map((schema, at) => embedded(schema, `${pointer}/prefixItems/${at}`));
  const minItems = Object.hasOwn(requiredArguments, method) ? requiredArguments[method]! : 0;
  return {
    type: 'array',
    ...(given.length > 0 && { prefixItems }),
    ...(minItems > 0 && { minItems }),
    maxItems: given.length,
  };
}
