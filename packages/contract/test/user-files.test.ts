import assert from 'node:assert/strict';
import { decoderFor, decodeText, isMisdecoded } from '../dist/system/decode-text.js';
import { jsonFault, parseJson } from '../dist/system/parse-json.js';

const TEXT = 'Gr\u00fc\u00dfe \u{1f600}\r\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('decodeText', () => {
  it('reads UTF-8, and UTF-16 with a byte order mark, and removes the mark', () => {
    const marked = `\ufeff${TEXT}`;
    for (const bytes of [Buffer.from(TEXT), Buffer.from(marked), utf16(marked), utf16(marked).swap16()])
      assert.equal(decodeText(bytes), TEXT);
    assert.equal(isMisdecoded(TEXT), false);
  });

  it('has a decoder that throws for an invalid byte if the caller asks for that', () =>
    assert.throws(() => decoderFor(Uint8Array.of(), true).decode(Uint8Array.of(0xff)), TypeError));

  it('returns a text that isMisdecoded recognises for other encodings and for a cut character', () => {
    for (const bytes of [
      Buffer.from('Gr\u00fc\u00dfe', 'latin1'),
      utf16('plain'),
      utf16('plain').swap16(),
      utf16('\ufeff\0a\0'),
      utf16('\ufeffab').subarray(0, -1),
      Buffer.from('a\u00fc').subarray(0, -1),
    ])
      assert.ok(isMisdecoded(decodeText(bytes)), bytes.toString('hex'));
  });
});

describe('parseJson', () => {
  it('names the cause of a failure without quoting the text', () => {
    for (const [text, message] of [
      ['{"token":hunter2}', /^is not valid JSON: Unexpected text outside double quotes$/],
      [`{"token":'hunter2'}`, /^is not valid JSON: Unexpected token '.'$/],
      ['{"token":"hunter2",}', /^is not valid JSON: Expected [\w -]+ at position 19( \(line.*\))?$/],
      ['{\0}\0', /^is not text in UTF-8$/],
    ] as const)
      assert.throws(() => parseJson(text), { name: 'SyntaxError', message });
  });

  it('takes no punctuation from the part of the text that an error quotes', () => {
    const message = `"Unexpected token '#'" is not valid JSON`;
    assert.equal(jsonFault(new Error(message)), 'Unexpected text outside double quotes');
  });

  it('accepts a replacement character in a string, as npm does', () =>
    assert.deepEqual(parseJson('{"author":"J\ufffdrgen"}'), { author: 'J\ufffdrgen' }));
});
