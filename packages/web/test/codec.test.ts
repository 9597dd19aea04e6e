import assert from 'node:assert/strict';
import fc from 'fast-check';
import { decode, encode } from '../dist/codec.js';

describe('The messages of the Socket.IO adapter', () => {
  it('keep any JSON, and keep strings apart from binary data', () => {
    const text = fc.string({ unit: fc.constantFrom('\0', 'A', '=') });
    fc.assert(
      fc.property(fc.jsonValue(), text, fc.uint8Array(), (json, string, bytes) => {
        const expected: unknown[] = [JSON.parse(JSON.stringify(json)), string, Buffer.from(bytes)];
        assert.deepEqual(decode(encode([json, string, bytes])), expected);
      }),
    );
  });

  it('turn each kind of binary data into a Buffer with exactly its bytes', () => {
    const { buffer } = Uint8Array.of(1, 2, 3, 4);
    const sent = [buffer, Buffer.from(buffer, 1, 2), new Uint16Array(buffer, 2), new DataView(buffer, 1, 1)];
    const expected = [[1, 2, 3, 4], [2, 3], [3, 4], [2]].map((bytes) => Buffer.from(bytes));
    assert.deepEqual(decode(encode({ sent })), { sent: expected });
  });

  it('do not take an array that begins with a null character for binary data', () => {
    assert.deepEqual(decode(encode([['\0', 'A']])), [['\0', 'A']]);
  });

  it('share no memory with the bytes from which they were decoded', () => {
    const data = encode(Buffer.of(1, 2));
    const message = decode(data);
    data.fill(0);
    assert.deepEqual(message, Buffer.of(1, 2));
  });
});
