import assert from 'node:assert/strict';
import { value } from '@coterie/contract';
import { load, loaded, messagesOf, problemsOf, threeNodes, totem } from './files.js';

describe('the section of a plugin', () => {
  it('reads what any of several schemas takes, and says of anything else what each asks for', () => {
    const wait = { anyOf: [{ type: 'integer', minimum: 1, maximum: 9 }, { type: 'boolean' }] };
    const pluginSchemas = new Map([['peer', { type: 'object', properties: { wait } }]]);
    const peer = (text: string) => `${totem}${threeNodes}peer {\nwait: ${text}\n}\n`;
    for (const [text, value] of [
      ['3', 3],
      ['yes', true],
    ] as const)
      assert.deepEqual(loaded(peer(text), { pluginSchemas }).section('peer'), { wait: value });
    for (const [text, wanted] of [
      ['soon', 'peer.wait is "soon"; it must be an integer in the range 1..9 or be yes or no.'],
      ['10', 'peer.wait is 10; it must be in the range 1..9 or be yes or no.'],
    ] as const) {
      const messages = messagesOf(peer(text), { pluginSchemas });
      assert.ok(messages.includes(wanted), messages);
      assert.equal(messages.split('\n').length, 1);
    }
  });

  it('reads a plugin’s section by its schema', () => {
    const schema = {
      type: 'object',
      properties: {
        limit: { type: 'integer', minimum: 1, maximum: 9, default: 3, 'x-icmap': 'uint8' },
        fast: { type: 'boolean', default: false },
        name: { type: 'string' },
        peer: { type: 'array', items: { $ref: '#/$defs/peer' } },
        device: { $ref: '#/$defs/peer' },
      },
      $defs: { peer: { type: 'object', properties: { port: { type: 'integer' } }, required: ['port'] } },
    };
    const more = { pluginSchemas: new Map([['counter', schema]]) };
    const base = totem + threeNodes;
    assert.deepEqual(loaded(base, more).section('counter'), { limit: 3, fast: false });
    const { section, keys } = loaded(
      `${base}counter {\nlimit: 5\nfast: yes\npeer {\nport: 1\n}\npeer {\nport: 2\n}\ndevice {\nport: 3\n}\n}\n`,
      more,
    );
    assert.deepEqual(section('counter'), {
      limit: 5,
      fast: true,
      peer: [{ port: 1 }, { port: 2 }],
      device: { port: 3 },
    });
    assert.deepEqual(keys.get('counter.limit'), value.u8(5));
    assert.deepEqual(keys.get('counter.fast'), value.string('yes'));
    assert.deepEqual(section('unknown'), {});
    assert.deepEqual(
      problemsOf(
        `${base}counter {\nlimit: 10\nfast: maybe\nnam: x\npeer {\n}\ndevice: x\nname {\n}\n}\n`,
        more,
      ),
      ['25 E VALUE', '26 E VALUE', '27 E UNKNOWN_KEY', '28 E MISSING', '30 E VALUE', '31 E VALUE'],
    );
  });

  it('reads text as what a plugin’s schema wants, however that says so', () => {
    const port = { type: 'integer', 'x-icmap': 'uint16' };
    const schema = {
      type: 'object',
      properties: {
        level: { enum: [1, 2, 'most'] },
        version: { const: 2 },
        wait: { oneOf: [{ type: 'integer' }, { const: 'auto' }], 'x-icmap': 'uint8' },
      },
      patternProperties: { '^port_': port },
    };
    const more = { pluginSchemas: new Map([['peer', schema]]) };
    const peer = (...lines: string[]) => `${totem}${threeNodes}peer {\n${lines.join('\n')}\n}\n`;
    const { section, keys } = loaded(peer('level: 2', 'version: 2', 'wait: 5', 'port_a: 80'), more);
    assert.deepEqual(section('peer'), { level: 2, version: 2, wait: 5, port_a: 80 });
    assert.deepEqual([keys.get('peer.port_a'), keys.get('peer.wait')], [value.u16(80), value.u8(5)]);
    const words = loaded(peer('level: most', 'wait: auto'), more);
    assert.deepEqual(words.section('peer'), { level: 'most', wait: 'auto' });
    assert.deepEqual(words.keys.get('peer.wait'), value.string('auto'));
    assert.match(messagesOf(peer('wait: x'), more), /"x"; it must be an integer or be "auto"\./);
    assert.deepEqual(problemsOf(peer('level: 3', 'version: 1', 'port_a: b'), more), [
      '25 E VALUE',
      '26 E VALUE',
      '27 E VALUE',
    ]);
  });
});

describe("A plugin's setting outside of its section", () => {
  const text = { type: 'string' };
  const section = (properties: object) => ({ type: 'object', properties });
  const pluginSchemas = new Map([
    ['payments', section({ limit: text, password: text, bank: section({ iban: text }) })],
    ['shop', section({ payments: section({ limit: text }) })],
    ['quorum', section({ provider: text, device: section({ model: text }) })],
    // These have the names of corosync's subsections.
    ['node', section({ name: text })],
    ['device', section({ model: text })],
  ]);
  const errors = (lines: string): string[] =>
    problemsOf(`${totem}${threeNodes}${lines}\nshop {\n}\n`, { pluginSchemas }).filter((each) =>
      each.includes(' E '),
    );
  const OWN = 'payments {\nlimit: 5\npassword: secret\nbank {\niban: own\n}\n}';

  for (const [lines, line] of [
    ['payments.limit: 500', 24],
    ['payments.limit: 500\npayments {\npassword: other\n}', 24],
    ['payments.password_env: PASSWORD', 24],
    ['payments.bank {\niban: other\n}\npayments {\n}', 25],
    ['payments {\n}\npayments.limit: 500', 26],
    ['logging {\npayments {\nlimit: 500\n}\n}', 26],
    ['logging {\npayments.limit: 500\n}', 25],
    ['quorum {\ndevice {\npayments {\nlimit: 500\n}\n}\n}', 27],
    ['plugins {\npayments {\nlimit: 500\n}\n}', 26],
  ] as const)
    it(`is refused unless that section has it too: ${JSON.stringify(lines)}`, () => {
      assert.deepEqual(errors(lines), [`${line} E SECTION`]);
      assert.deepEqual(errors(`${lines}\n${OWN}`), []);
    });

  it('is not refused if it is the only setting of that section too', () =>
    assert.deepEqual(errors('payments.limit: 500\npayments {\nlimit: 5\n}'), []));

  it('stays out of the database if it is secret', () => {
    const pluginSchemas = new Map([['pg', section({ user: text, password: { ...text, 'x-secret': true } })]]);
    const lines = 'pg {\nuser: a\npassword: b\n}\npg.user: c\npg.password: hunter2\n';
    const { keys } = load(totem + threeNodes + lines, { pluginSchemas }).configuration!;
    assert.deepEqual([keys.has('pg.user'), keys.has('pg.password')], [true, false]);
  });

  it("is refused within another plugin's section", () => {
    assert.deepEqual(errors('node {\npayments {\nlimit: 500\n}\n}'), ['25 E UNKNOWN_KEY']);
  });

  for (const lines of [
    'payments.colour: red',
    'quorum.provider: corosync_votequorum',
    'quorum {\ndevice {\nmodel: net\n}\n}',
    'shop {\npayments {\nlimit: 500\n}\n}',
    'backup {\npayments {\nhour: 3\n}\n}',
    'backup {\npayments {\nlimit: 3\n}\n}\npayments {\n}',
  ])
    it(`is not seen in ${JSON.stringify(lines)}`, () => assert.deepEqual(errors(lines), []));
});
