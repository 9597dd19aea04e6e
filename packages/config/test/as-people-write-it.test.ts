import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { SectionSchema } from '../dist/configuration.js';
import { load, messagesOf, nodelist, problemsOf, totem, totemWith } from './files.js';

const own = ['ring0_addr: 127.0.0.1', 'nodeid: 1', 'name: two'];
const good = totem + nodelist(own, ['ring0_addr: 198.51.100.2', 'nodeid: 2']);
const withPeer = (...lines: string[]) => totem + nodelist(own, [...lines, 'nodeid: 2']);

describe('corosync.conf as people write and save it', () => {
  it('may have a byte order mark, lines of Windows and blanks of web pages', () => {
    for (const text of [
      good,
      `\ufeff${good}`,
      good.replaceAll('\n', '\r\n'),
      good.replaceAll('\n', '\r'),
      good.replace(/^/gm, '\u00a0\u00a0 ').replace(/$/gm, '\u00a0'),
    ]) {
      const { configuration, problems } = load(text);
      assert.deepEqual(problems, []);
      assert.equal(configuration?.clusterName, 'wire');
    }
  });

  it('has one error if it is in UTF-16, whichever byte comes first', () => {
    const little = Buffer.from(`\ufeff${good}`, 'utf16le');
    for (const bytes of [little, little.subarray(2), Buffer.from(little).swap16()]) {
      const text = bytes.toString('latin1');
      assert.deepEqual(problemsOf(text, { isLegacy: true }), ['1 E ENCODING']);
      assert.match(messagesOf(text), /saved as UTF-16; save it as UTF-8/);
    }
  });

  it('may have a NUL character in a comment, but not in a setting', () => {
    assert.deepEqual(problemsOf(`# \0\n${good}`), []);
    assert.deepEqual(problemsOf(`# a\nkey\0: value\n${good}`), ['2 E ENCODING']);
  });

  it('says so where there is nothing in it', () => {
    for (const text of ['', '\n', '# later\n', '\ufeff'])
      assert.match(messagesOf(text), /^test.conf: error: the file has no settings at all/);
  });

  it('says which lines are in an old code page, comments apart', () => {
    const text = good.replace('wire', 'Köln').replace('totem {', '# für uns\ntotem {');
    assert.deepEqual(problemsOf(text, { isLegacy: true }), ['5 W ENCODING']);
    assert.deepEqual(problemsOf(text), []);
  });

  it('names the settings of versions before, and the one that was probably meant', () => {
    const old = totemWith('vsftype: none', 'rrp_problem_count_timeout: 2000', 'tokenn: 1000') + nodelist(own);
    const logging = 'logging {\nlogger_subsys {\nsubsys: AMF\ntags: enter|leave\n}\n}\n';
    assert.deepEqual(problemsOf(old + logging), [
      '6 W IGNORED',
      '7 W IGNORED',
      '8 W UNOWNED',
      '20 W IGNORED',
    ]);
    assert.match(
      messagesOf(old),
      /:8: warning: totem has no setting "tokenn", so this line has no effect. Did you mean "token"\?/,
    );
  });

  it('may have levels of the log in capitals, as corosync reads them', () => {
    const { configuration, problems } = load(
      `${good}logging {\nsyslog_priority: INFO\nlogfile_priority: Warning\n}\n`,
    );
    assert.deepEqual(problems, []);
    assert.deepEqual(
      [configuration?.logging.syslogLevel, configuration?.logging.logfileLevel],
      ['info', 'warning'],
    );
  });

  it('has switches that corosync takes for off whatever stands there', () => {
    const text = totemWith('secauth: no', 'block_unlisted_ips: off') + nodelist(own);
    const { configuration } = load(text);
    assert.deepEqual(problemsOf(text), ['6 W VALUE', '7 W VALUE']);
    assert.match(messagesOf(text), /totem.secauth is "no", which counts as off; it must be one of on, off/);
    assert.equal(configuration?.transportSettings.blockUnlistedIps, true);
  });

  it('has an error with line and value for what is neither address nor host name', () => {
    for (const [value, hint] of [
      ['', ''],
      ['198.51.100.256', ''],
      ['198.51.100.2/24', ''],
      ['198.51.100.2 # second', ' Write the comment on a line of its own.'],
    ] as const) {
      assert.equal(
        messagesOf(withPeer(`ring0_addr: ${value}`)),
        `test.conf:14: error: nodelist.node.ring0_addr is "${value}"; it must be an IP address or a host name.${hint} [COTERIE_E_CONFIG_VALUE]`,
      );
    }
    assert.deepEqual(problemsOf(withPeer('ring0_addr: db_2.example.org')), []);
  });

  it('takes a comment behind a name for part of it, with a warning', () => {
    const text = withPeer('ring0_addr: 198.51.100.2', 'name: web1 # first');
    const { configuration } = load(text);
    assert.equal(configuration?.nodes[1]?.name, 'web1 # first');
    assert.match(
      messagesOf(text),
      /:15: warning: "# first" is part of the value of nodelist.node.name. Write/,
    );
    assert.deepEqual(problemsOf(withPeer('ring0_addr: 198.51.100.2', 'name: web#1')), []);
  });

  it('has both rings of corosync 2 in one link, as corosync 3 reads it', () => {
    const rings = [
      'interface {',
      'ringnumber: 0',
      'mcastport: 5405',
      '}',
      'interface {',
      'ringnumber: 1',
      'mcastport: 5407',
      '}',
    ];
    const text = totemWith(...rings).replace('udpu', 'udp') + nodelist(own);
    assert.deepEqual(problemsOf(text), ['7 W IGNORED', '11 W IGNORED']);
    assert.match(
      messagesOf(text),
      /"ringnumber: 1" named another ring.*Remove it. For a second link, use transport knet/,
    );
    assert.equal(load(text).configuration?.transportSettings.interface.mcastport, 5407);
  });

  it('has one error for a brace in a command, with the way round it', () => {
    const section = (command: string) => `sam {\nprocess {\nname: web\ncommand: ${command}\n}\n}\n`;
    const withSam = { pluginSchemas: new Map([['sam', { type: 'object' }]]) };
    for (const command of ['exec /usr/bin/web --port ${PORT}', '{ a; b; }', 'awk {print}']) {
      assert.deepEqual(problemsOf(good + section(command)), ['21 E SYNTAX']);
      assert.match(
        messagesOf(good + section(command), withSam),
        /value of "command" contains "\{".*Write \$NAME for \$\{NAME\}/,
      );
    }
  });

  it('may let a node send more at once than the window has room for', () => {
    assert.deepEqual(problemsOf(totemWith('max_messages: 4294967295') + nodelist(own)), []);
    assert.deepEqual(problemsOf(totemWith('window_size: 16001') + nodelist(own)), ['6 E TIMER']);
  });

  it('may have a node without an address, whose votes count', () => {
    const away = ['nodeid: 3', 'name: three', 'quorum_votes: 2'];
    for (const transport of ['udpu', 'knet']) {
      const text = (totem + nodelist(own, away, ['name: none'], [])).replace('udpu', transport);
      const more = { transports: ['udpu', 'knet'] };
      assert.deepEqual(problemsOf(text, more), ['14 W UNRESOLVED', '18 W UNRESOLVED']);
      assert.match(messagesOf(text, more), /the node has no "ring0_addr", so it cannot join. Its votes/);
      const { nodes = [], keys } = load(text, more).configuration ?? {};
      assert.deepEqual(
        nodes.map(({ name, address, votes }) => [name, address, votes]),
        [
          ['two', '127.0.0.1', 1],
          ['three', '', 2],
          ['none', '', 1],
        ],
      );
      assert.equal(keys?.get('nodelist.node.2.nodeid'), undefined);
    }
    const itself = totem + nodelist(['nodeid: 1', 'name: two'], ['ring0_addr: 198.51.100.2', 'nodeid: 2']);
    assert.deepEqual(problemsOf(itself), ['9 E MISSING']);
  });

  it('may have values in quorum that corosync keeps as they are', () => {
    const quorum = (...lines: string[]) => `${good}quorum {\n${lines.join('\n')}\n}\n`;
    const schema = new URL('../../engine-quorum/config.schema.json', import.meta.url);
    const section = JSON.parse(readFileSync(schema, 'utf8')) as SectionSchema;
    const more = { pluginSchemas: new Map([['quorum', section]]) };
    for (const line of [
      'two_node: 2',
      'wait_for_all: 255',
      'expected_votes: 0',
      'auto_tie_breaker_node: first',
    ])
      assert.deepEqual(problemsOf(quorum(line), more), ['19 W VALUE'], line);
    assert.match(
      messagesOf(quorum('two_node: 2'), more),
      /:19: warning: quorum.two_node is 2; it must be one of 0, 1. Any number but 0 counts as 1. /,
    );
    const device = quorum(
      'device {',
      'model: net',
      'timeout: 0',
      'net {',
      'port: high',
      'tls: yes',
      '}',
      '}',
    );
    assert.deepEqual(problemsOf(device, more), ['21 W VALUE', '23 W VALUE', '24 W VALUE']);
    for (const line of ['two_node: yes', 'two_node: 256', 'expected_votes: many', 'votes: -1'])
      assert.deepEqual(problemsOf(quorum(line), more), ['19 E VALUE'], line);
  });

  it('is for a host that has the address of its node, as a look at the file says', () => {
    const text = totem + nodelist(['ring0_addr: 198.51.100.2', 'nodeid: 2', 'name: two']);
    const host = { hostname: 'two', addresses: ['198.51.100.3'], resolved: new Map() };
    assert.deepEqual(problemsOf(text, { host, strict: true }), ['9 W OWN_ADDRESS']);
    assert.match(
      messagesOf(text, { host, strict: true }),
      /no running interface of this host has the address of its node 2, "198/,
    );
    // A daemon waits for the address, and logs that itself.
    assert.deepEqual(problemsOf(text, { host }), []);
    assert.deepEqual(problemsOf(text, { host, strict: true, node: '2' }), []);
  });

  it('names users whom this machine has, where a plugin wants one', () => {
    const user = { type: 'string', 'x-account': 'user' };
    const pluginSchemas = new Map([['sam', { type: 'object', properties: { user } }]]);
    const text = `${good}sam {\nuser: nobody-here\n}\n`;
    const host = { hostname: 'two', addresses: [], users: new Map([['hacluster', 189]]) };
    const strict = { pluginSchemas, host, strict: true };
    assert.deepEqual(problemsOf(text, strict), ['19 E ACCOUNT']);
    // The other programs, and the ring, can do without.
    assert.deepEqual(problemsOf(text, { pluginSchemas, host }), ['19 W ACCOUNT']);
    assert.deepEqual(problemsOf(text.replace('nobody-here', 'hacluster'), { pluginSchemas, host }), []);
  });
});
