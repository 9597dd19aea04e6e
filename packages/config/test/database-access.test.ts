import assert from 'node:assert/strict';
import { value } from '@coterie/contract';
import { load, loaded, messagesOf, problemsOf, threeNodes, totem } from './files.js';

const PLAIN = totem + threeNodes;

describe('The sections that grant access', () => {
  const host = {
    hostname: 'two',
    addresses: [],
    users: new Map([['ops', 7]]),
    groups: new Map([['ops', 8]]),
  };
  const granted = (text: string): string[] =>
    [...loaded(PLAIN + text, { host }).keys.keys()].filter((key) => /^(readers|uidgid)/.test(key)).sort();
  const problems = (lines: string): string[] => problemsOf(`${PLAIN}readers {\n${lines}\n}\n`);

  it('keep users, groups, readers and administrators apart', () =>
    assert.deepEqual(granted('uidgid {\nuid: ops\n}\nreaders {\ngid: ops\nengines: ab,  c-1\n}\n'), [
      'readers.engines.ab.gid.8',
      'readers.engines.c-1.gid.8',
      'readers.gid.8',
      'uidgid.config.uid.7',
    ]));

  it('take a number of up to 32 bits, or a name that the host knows', () => {
    assert.deepEqual(granted('readers {\nuid: 4294967295\n}\n'), ['readers.uid.4294967295']);
    assert.match(messagesOf(`${PLAIN}readers {\nuid: 4294967296\ngid: ops\n}\n`), /no user .*\n.*no group /);
    for (const name of ['1a', 'a1']) assert.deepEqual(problems(`uid: ${name}`), ['25 E ACCOUNT']);
  });

  it('list engines only for a user or group, and only by valid names', () => {
    assert.deepEqual(problems('engines: shop'), ['25 E MISSING']);
    assert.ok(problems('engines: shop\nuid {\n}').includes('25 E MISSING'));
    assert.deepEqual(problems(`uid: 5\nengines: ${'a'.repeat(40)}\nengines: ,`), []);
    for (const name of ['Shop', 'shop.a', 'a', 'a'.repeat(41)])
      assert.deepEqual(problems(`uid: 5\nengines: news ${name}`), ['26 E VALUE'], name);
    assert.doesNotMatch(messagesOf(`${PLAIN}uidgid {\nengines: Shop\n}\n`), /readers|name of an engine/);
  });
});

describe('The database', () => {
  const keysOf = (text: string, more = {}) => load(PLAIN + text, more).configuration!.keys;

  it("receives neither the cluster's key nor a setting below the prefix that the nodes share", () => {
    const keys = keysOf('totem.key: hunter2\ncluster.a: 1\nshop.cluster.a: 1\n');
    assert.deepEqual(
      ['totem.key', 'cluster.a', 'shop.cluster.a'].map((key) => keys.has(key)),
      [false, false, true],
    );
  });

  it('receives a section that is withheld only if a plugin or the node owns it', () => {
    const keys = keysOf('top: 1\npg {\na: 1\n}\nshop {\na: 1\n}\n', {
      withholds: (name: string) => name !== 'shop',
    });
    assert.deepEqual(
      ['top', 'totem.version', 'shop.a', 'pg.a'].map((key) => keys.has(key)),
      [true, true, true, false],
    );
  });

  it('takes keys of 3 to 255 characters', () => {
    const named = (length: number): string => `sam {\nprocess {\nname: ${'a'.repeat(length)}\n}\n}\n`;
    assert.ok(keysOf('abc: 1\n').has('abc'));
    assert.ok(keysOf(named(238)).has(`sam.process.${'a'.repeat(238)}.name`));
    assert.match(messagesOf(PLAIN + named(239)), /has 256 characters/);
    assert.match(messagesOf(`${PLAIN}ab: 1\n`), /has 2 characters/);
  });

  it('stores a setting with the type that its schema names, and refuses one that does not fit', () => {
    const size = { type: 'string', 'x-icmap': 'uint8' };
    const pluginSchemas = new Map([['shop', { type: 'object', properties: { size } }]]);
    assert.deepEqual(keysOf('shop {\nsize: 255\n}\n', { pluginSchemas }).get('shop.size'), value.u8(255));
    assert.deepEqual(problemsOf(`${PLAIN}shop {\nsize: 256\n}\n`, { pluginSchemas }), ['25 E VALUE']);
  });
});

describe('What belongs to nobody at the top of the file', () => {
  const pluginSchemas = new Map([['billing', { type: 'object', properties: { rate: { type: 'string' } } }]]);
  const about = (text: string): string => messagesOf(PLAIN + text, { pluginSchemas });

  it('is an error only if it is the misspelt section of a plugin', () => {
    assert.deepEqual(problemsOf(`${PLAIN}biling {\nrate: 1\n}\n`, { pluginSchemas }), ['24 E SECTION']);
    assert.deepEqual(problemsOf(`${PLAIN}other {\n}\nbilling {\n}\n`, { pluginSchemas }), ['24 W UNOWNED']);
    assert.doesNotMatch(about('nozzle {\n}\n'), /UNOWNED/);
  });

  it('is a warning if it is a setting, which names its section if there is one', () => {
    assert.match(about('billing.rate: 1\n'), /warning: .* section; write it into "billing \{ \}"/);
    assert.match(about('other.rate: 1\n'), /warning: .* section\. /);
  });
});
