import assert from 'node:assert/strict';
import { parseConf } from '@coterie/sdk/host';
import { cleaned, withoutSecrets, type Cleaned } from '../dist/report/configuration.js';

describe('The configuration in a report', () => {
  function of(...lines: string[]): Cleaned {
    const text = lines.join('\n');
    return withoutSecrets(text, parseConf({ text }).root);
  }
  const isShown = (section: string, line: string): boolean =>
    of(`${section} {`, line, '}').text.includes(line);

  it('keeps the known settings, and gives only the line of each other one', () => {
    assert.equal(
      of('version: 2', 'totem {', '# note', 'token: 3000', 'key: abc', 'interface {', 'ttl: 1', '}', '}')
        .text,
      '(line 1 is redacted)\ntotem {\n  token: 3000\n  (line 5 is redacted)\n  interface {\n    ttl: 1\n  }\n}\n',
    );
  });

  it('shows nothing of an unknown section, not even its name', () => {
    for (const name of ['hunter2', 'constructor'])
      assert.equal(of(`${name} {`, 'token: 1', '}').text, '(another section) {\n  (line 2 is redacted)\n}\n');
  });

  it('shows a setting only in its own section and under its exact name', () => {
    for (const line of ['ring0_addr: 10.0.0.1', 'ring7_port: 5405', 'name: one']) {
      assert.equal(isShown('node', line), true, line);
      assert.equal(isShown('totem', line), false, line);
    }
    for (const line of ['ring8_addr: a', 'a_ring0_addr: a', 'ring0_addr_key: a', 'nam: a'])
      assert.equal(isShown('node', line), false, line);
  });

  it('shows a value only if it is plain and has at most 64 characters', () => {
    for (const value of ['a'.repeat(64), 'fe80::1/a-b_c.d'])
      assert.equal(isShown('node', `name: ${value}`), true);
    for (const value of ['a'.repeat(65), 'a b', 'YQ==', '+a'])
      assert.equal(isShown('node', `name: ${value}`), false);
  });

  it('yields the hidden values and their words from eight characters on, the longest first', () => {
    const { secrets } = of(
      'pg {',
      'a: 1234567',
      'b: 12345678',
      'long_name: user=abcdefghi and qrstuvwxyz',
      '}',
    );
    assert.deepEqual(secrets, ['user=abcdefghi and qrstuvwxyz', 'qrstuvwxyz', 'abcdefghi', '12345678']);
  });

  it('yields the rest of a broken key, but no comment and nothing that it shows', () => {
    const source =
      'totem {\r  # a: commented\rcluster_name: production\rkey: production\rbrokenrest\r\nx: withhash#\n}';
    const { root } = parseConf({ text: 'totem {\ncluster_name: production\n}' });
    assert.deepEqual(withoutSecrets(source, root).secrets, ['brokenrest', 'withhash#']);
  });

  it('removes each secret from other texts, also in the spelling of JSON', () => {
    const secret = 'a"b\\c';
    assert.equal(
      cleaned(`${secret} ${secret} ${JSON.stringify([secret, secret])} hunter2`, [secret, 'hunter2']),
      '(redacted) (redacted) ["(redacted)","(redacted)"] (redacted)',
    );
  });
});
