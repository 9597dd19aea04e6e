import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Duplex } from 'node:stream';
import { jwt } from '@coterie/http';
import { join } from '@coterie/member';
import { defineEngine, event, table } from '@coterie/sdk/define';
import { SECRET, jwtOf } from '@coterie/test-support/members/http-user';
import type { Prng } from '@coterie/testkit';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const { EventParser } = await privateModule<{
  EventParser: new () => { take(text: string): { kind: string; data: string }[] };
}>('http', 'client/server-events');

const TOKEN = 'the-full-token-of-this-target';
const PIECES = [
  '\n',
  '\n\n',
  '"',
  '%',
  '%ff',
  '\\',
  '{',
  '[',
  ']',
  '/',
  '..',
  '$',
  '__proto__',
  '1e999',
  'null',
  '-1',
  '€',
  '\0',
  ' ',
  ':',
  '{"$":"Date"}',
];

export const notes = defineEngine({
  name: 'app',
  tables: { rows: table<unknown>() },
  events: { said: event() },
  expose: { calls: ['put', 'get'], events: { said: true } },
  schemas: { put: [{ type: 'string', maxLength: 100 }, true], get: [{ type: 'string', maxLength: 100 }] },
  commands: { put: ({ rows }, key: string, _row: unknown) => void rows.set(key, 1) },
  queries: { get: ({ rows }, key: string) => rows.get(key) },
});

function damaged(random: Prng, text: string, chance: number): string {
  while (random.chance(chance)) {
    const at = random.below(text.length + 1);
    text =
      text.slice(0, at) +
      random.pick(PIECES).repeat(random.chance(0.02) ? 300 : 1) +
      text.slice(at + random.below(4));
  }
  return text;
}

export const serverEvents: Target = decoder({
  name: 'server-events',
  about: 'the streams that the remote client reads',
  inputs: 300_000,
  expected: ['events', 'nothing'],
  generate(random) {
    const blocks = [
      ': heartbeat 2000',
      'event: open\ndata: "id"',
      'id: a.1\ndata: {"a":1}',
      'event: error\nid: a.1\ndata: {}',
      'event: heartbeat\ndata: x',
    ];
    return Buffer.from(
      Array.from({ length: random.below(5) }, () => damaged(random, `${random.pick(blocks)}\n\n`, 0.4)).join(
        '',
      ),
    );
  },
  decode(input) {
    const text = Buffer.from(input).toString();
    const whole = new EventParser().take(text);
    const parser = new EventParser();
    assert.deepEqual(
      text.split('').flatMap((char) => parser.take(char)),
      whole,
      'the events depend on how the stream is cut',
    );
    for (const { kind, data } of whole)
      assert.ok(kind !== 'heartbeat' || Number(data) < 2 ** 31, 'a heartbeat would overflow its timer');
    return whole.length > 0 ? 'events' : 'nothing';
  },
});

const REQUESTS = [
  ['POST /app/put', '["a",{"b":[1]}]'],
  ['POST /app/put', '{"args":["a",{"$":"Map","v":[[1,2]]}],"auth":{"id":"ann"},"idempotencyKey":"é"}'],
  ['POST /app/get', '["a"]'],
  ['GET /app/get?args=%5B%22a%22%5D', ''],
  ['GET /app/events/said', ''],
  ['GET /openapi.json', ''],
  [
    'POST /app/streams/new',
    '{"client":"c","add":[[1,{"query":"get","args":["a"]},false],[2,{"event":"said"},true]],"remove":[]}',
  ],
  ['POST /app/streams/unknown', '{"client":"c","add":[],"remove":"all"}'],
  ['DELETE /app/users/ann/streams', ''],
] as const;

function encode(line: string, fields: readonly string[], body: string): Uint8Array {
  const head = [`${line} HTTP/1.1`, 'host: test', ...fields, `content-length: ${Buffer.byteLength(body)}`];
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`);
}

function requestOf(random: Prng): Uint8Array {
  const [line, body] = random.pick(REQUESTS);
  const optional = [
    'accept: text/event-stream',
    'content-type: application/vnd.coterie+json',
    `idempotency-key: "${random.below(50)}"`,
    'idempotency-expires: 1',
    'coterie-suspect: 1',
    'coterie-user: operator',
    'origin: https://other.example',
    'cookie: a=b',
  ].filter(() => random.chance(0.2));
  const text = damaged(random, body, 0.3);
  const fields = [`authorization: Bearer ${random.pick([TOKEN, jwtOf('ann')])}`, ...optional];
  return encode(
    damaged(random, line, 0.15),
    fields.map((field) => damaged(random, field, 0.1)),
    text,
  );
}

export const httpRequests: Target = {
  name: 'http-requests',
  about: "requests to a member's HTTP handler",
  inputs: 50_000,
  length: 5000,
  stateless: false,
  expected: ['200', '400', '401', '404'],
  async play(source) {
    const settings = { quorum: { handover_timeout: 0 } };
    // The member has a thread of its own, so the CPU time of an input is that of the handler alone.
    const [member] = await join.local(1, {
      engines: [notes],
      settings,
      log: () => undefined,
    });
    await using node = member!;
    await node.ready;
    const authenticate = jwt({ secret: SECRET, issuer: 'login', audience: 'app' });
    const server = createServer(node.http({ engines: [notes], tokens: { full: TOKEN }, authenticate }));
    const send = async (input: Uint8Array): Promise<string> => {
      const socket = new Duplex({
        read: () => undefined,
        write: (chunk: Buffer, _, done) => (socket.emit('sent', chunk), done()),
      });
      server.emit('connection', socket);
      socket.push(input);
      const [answer] = (await once(socket, 'sent', { signal: AbortSignal.timeout(60_000) })) as [Buffer];
      socket.destroy();
      return answer.toString();
    };
    // The first requests to a member also compile its schemas and open its connections, whatever they contain.
    for (const token of [TOKEN, jwtOf('ann')])
      for (const [line, body] of REQUESTS) await send(encode(line, [`authorization: Bearer ${token}`], body));
    for (let input = source.next(requestOf); input !== undefined; input = source.next(requestOf)) {
      const began = source.now();
      const answer = await send(input);
      const status = answer.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length);
      assert.ok(Number(status) < 500, answer);
      source.took(source.now() - began, status);
    }
  },
};
