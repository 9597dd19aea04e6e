import assert from 'node:assert/strict';
import type { EngineDescription } from '@coterie/sdk/define';
import {
  callOptionsOf,
  confirmUser,
  onBehalfOf,
  permit,
  refusalFor,
  withTrace,
  type Kind,
  type Principal,
} from '../dist/access/principal.js';
import { requestWith, responseTo } from './requests.js';

const shop = {
  name: 'shop',
  commands: ['order', 'orderAll'],
  queries: ['stock', 'stockValue'],
  events: ['settled', 'order'],
  exposed: { calls: ['order', 'stock'], events: { settled: {} } },
} as unknown as EngineDescription;
const FULL: Principal = { access: 'full', operator: 'ops' };
const READ: Principal = { access: 'read' };
const ADA: Principal = { access: 'user', auth: { id: 'ada' } };
const FORBIDDEN = { status: 403, code: 'COTERIE_E_CALL_FORBIDDEN' };

/** Lists what the principal may use. */
function rightsOf(principal: Principal, engine = shop): string[] {
  const names = { command: engine.commands, query: engine.queries, event: engine.events };
  return (Object.keys(names) as Kind[]).flatMap((kind) =>
    names[kind].filter((name) => !refusalFor(principal, engine, kind, name)).map((name) => `${kind} ${name}`),
  );
}

describe('The rights of a caller', () => {
  const reading = ['query stock', 'query stockValue', 'event settled', 'event order'];

  it('include commands for a full token, but not for a read-only one', () => {
    assert.deepEqual(rightsOf(FULL), ['command order', 'command orderAll', ...reading]);
    assert.deepEqual(rightsOf(READ), reading);
    permit(FULL, shop, 'command', 'order');
    assert.throws(() => permit(READ, shop, 'command', 'order'), { status: 403, message: /read-only/ });
  });

  it('are exactly the names of a restricted token', () => {
    const limited = (...names: string[]): string[] => rightsOf({ ...FULL, only: new Set(names) });
    assert.deepEqual(limited('shop.order', 'shop.stockValue'), ['command order', 'query stockValue']);
    assert.deepEqual(limited('shop.events.order'), ['event order']);
    assert.deepEqual(limited('shop.Order', 'shop.*', 'shop.events', 'shop.settled', 'workshop.order'), []);
    assert.deepEqual(limited(), []);
    assert.deepEqual(rightsOf({ ...READ, only: new Set(['shop.order', 'shop.stock']) }), ['query stock']);
  });

  it('are exactly what the engine exposes, for an end user', () => {
    assert.deepEqual(rightsOf(ADA), ['command order', 'query stock', 'event settled']);
    const { exposed: _, ...closed } = shop;
    assert.deepEqual(rightsOf(ADA, closed), []);
  });

  it('let an operator, but not an end user, tell a missing name from a forbidden one', () => {
    for (const [kind, name, message] of [
      ['command', 'stock', /no such command or query:/],
      ['query', 'order', /no such query:/],
      ['event', 'constructor', /no such event:/],
    ] as const)
      assert.throws(() => permit(FULL, shop, kind, name), { status: 404, message });
    for (const name of ['orderAll', 'absent'])
      assert.throws(() => permit(ADA, shop, 'command', name), FORBIDDEN);
  });

  it('let only an unrestricted full token call for a user, and then with the rights of that user', () => {
    const auth = { id: 'bob' };
    assert.deepEqual(onBehalfOf(FULL, auth), { access: 'user', auth, operator: 'ops' });
    for (const sender of [READ, ADA, { ...FULL, only: new Set(['shop.order']) }]) {
      assert.throws(() => onBehalfOf(sender, auth), FORBIDDEN);
      assert.equal(onBehalfOf(sender, undefined), sender);
    }
  });
});

describe('The identity of a caller', () => {
  function confirmed(principal: Principal, expected?: string): string {
    const response = responseTo(requestWith({ 'coterie-user': expected }));
    confirmUser(principal, response.req, response);
    return response.getHeader('coterie-user') as string;
  }

  it("reaches the engine with the operator's name and the trace context of the request", () => {
    const trace = { traceparent: '00-made-up-01', tracestate: 'a=b' };
    const traced = withTrace(onBehalfOf(FULL, ADA.auth), requestWith(trace));
    assert.deepEqual(callOptionsOf(traced), { auth: ADA.auth, operator: 'ops', trace });
    assert.deepEqual(callOptionsOf(withTrace(FULL, requestWith())), { operator: 'ops', trace: undefined });
  });

  it("is named in the response by a digest that does not reveal the user's id", () => {
    assert.match(confirmed(ADA), /^[\w-]{22}$/);
    assert.equal(confirmed(FULL), 'operator');
  });

  it('must be that of the user whose work the request continues', () => {
    const ada = confirmed(ADA);
    assert.equal(confirmed({ access: 'user', auth: { id: 'ada', role: 'admin' } as never }, ada), ada);
    for (const other of [FULL, { ...ADA, auth: { id: 'Ada' } }])
      assert.throws(() => confirmed(other, ada), { status: 409, code: 'COTERIE_E_HTTP_USER_CHANGED' });
  });
});
