import assert from 'node:assert/strict';
import { comparable, stampOf, stamped, unstamped, versionOf } from '../dist/stamp.js';

const stamp = { version: '8', ring: 4 };
const raised = (text: string): string => unstamped(stamped(text, stamp));

describe('the version of a file', () => {
  it('is raised in place, with the layout and line ends of the file', () => {
    const text = '# config_version: 1\r\ntotem {\r\n\tconfig_version :  7 \r\n}\r\n';
    assert.equal(versionOf(text), 7n);
    assert.equal(raised(text), text.replace('7', '8'));
    assert.deepEqual(stampOf(stamped(text, stamp)), stamp);
  });

  it('is added as the first setting of totem', () => {
    for (const end of ['\n', '\r\n'])
      assert.equal(
        raised(['totem: {', '\tversion: 2', '}', ''].join(end)),
        ['totem: {', '\tconfig_version: 8', '\tversion: 2', '}', ''].join(end),
      );
  });

  it("is not confused with a plugin's setting of the same name", () => {
    const text = 'totem {\n  config_version: 7\n}\nshop {\n  config_version: 99\n}\n';
    assert.equal(versionOf(text), 7n);
    assert.equal(raised(text), text.replace('7', '8'));
    assert.equal(comparable(text), text.replace('7', '(automatic)'));
  });

  it('is read behind non-breaking blanks, as the daemon reads it', () => {
    assert.equal(versionOf('totem {\n\u00a0config_version:\u00a07\n}\n'), 7n);
  });
});
