import assert from 'node:assert/strict';
import { HostNames } from '@coterie/contract/transport';
import { readHost } from '../dist/adapters/host.js';
import { namesToResolve } from '../dist/names-to-resolve.js';
import { nodelist, totem } from './files.js';

describe('the lookups for a configuration', function () {
  this.timeout(20_000);
  const text =
    totem +
    nodelist(['ring0_addr: a.example', 'nodeid: 1', 'name: one'], ['ring0_addr: b.example', 'nodeid: 2']);
  let queries: string[];
  /** A name that is not here gets no answer. */
  let zone: Map<string, string[]>;
  let names: HostNames;

  beforeEach(() => {
    queries = [];
    zone = new Map([['a.example', ['192.0.2.1']]]);
    names = new HostNames(async (name) => {
      queries.push(name);
      return zone.get(name) ?? new Promise<never>(() => undefined);
    });
    // The name server has been silent about this name for a minute.
    Object.assign(names.lookUp('b.example', 'ipv6-4'), { began: performance.now() - 60_000 });
  });

  it('leave out the names of nodes, and the names without an answer, if the node is known', async () => {
    const host = await readHost(namesToResolve({ file: 'x', text, node: '1' }), { names, purpose: 'start' });
    assert.deepEqual([...host.resolved!.keys()], ['a.example']);
    assert.deepEqual([...host.unanswered!], ['b.example']);
    assert.deepEqual(queries, ['b.example', 'a.example']);
  });

  it('ask for the names of nodes until one leads to this host', async () => {
    zone.set('one', ['127.0.0.1']);
    const host = await readHost(namesToResolve({ file: 'x', text }), { names, purpose: 'start' });
    assert.deepEqual(host.resolved?.get('one'), ['127.0.0.1']);
  });

  it('use the last answers in a reload', async () => {
    await names.lookUp('a.example', 'ipv6-4').addresses;
    zone.clear();
    const host = await readHost(namesToResolve({ file: 'x', text, running: 1 }), {
      names,
      purpose: 'reload',
    });
    assert.deepEqual(host.resolved?.get('a.example'), ['192.0.2.1']);
    assert.deepEqual(queries, ['b.example', 'a.example']);
  });
});
