import { strict as assert } from 'node:assert';
import { Assembly } from '../dist/client/assembly.js';

const text = (data: Uint8Array) => Buffer.from(data).toString();

describe('the assembly of long messages', () => {
  const piece = (type: number, content: string, total = 6, pid = 1) => ({
    nodeId: 1,
    pid,
    type,
    total,
    data: Buffer.from(content),
  });

  it('keeps the fragments of senders separate', () => {
    const assembly = new Assembly();
    assert.equal(assembly.add(piece(1, 'ab')), undefined);
    assert.equal(assembly.add(piece(1, 'xyz', 6, 2)), undefined);
    assert.equal(assembly.add(piece(2, 'cd')), undefined);
    assert.equal(text(assembly.add(piece(3, 'uvw', 6, 2))!), 'xyzuvw');
    assert.equal(text(assembly.add(piece(3, 'ef'))!), 'abcdef');
  });

  it('ignores pieces that do not belong together', () => {
    const assembly = new Assembly();
    assert.equal(assembly.add(piece(3, 'abcdef')), undefined);
    assembly.add(piece(1, 'abcd'));
    assert.equal(assembly.add(piece(3, 'e')), undefined);
    assembly.add(piece(1, 'abcd'));
    assert.equal(assembly.add(piece(2, 'efgh')), undefined);
    assert.equal(assembly.add(piece(3, 'ef')), undefined);
    assembly.add(piece(1, 'abcd'));
    assembly.drop({ nodeId: 1, pid: 1 });
    assert.equal(assembly.add(piece(3, 'ef')), undefined);
    assembly.add(piece(1, 'lost'));
    assembly.add(piece(1, 'ab'));
    assert.equal(text(assembly.add(piece(3, 'cdef'))!), 'abcdef');
  });

  it('distinguishes senders that have the same pid on different nodes, or ids with the same digits', () => {
    const assembly = new Assembly();
    const senders = [
      { nodeId: 1, pid: 11 },
      { nodeId: 11, pid: 1 },
      { nodeId: 2, pid: 11 },
    ];
    senders.forEach((sender, i) => assembly.add({ ...piece(1, `${i}`, 2), ...sender }));
    const messages = senders.map((sender) => text(assembly.add({ ...piece(3, '!', 2), ...sender })!));
    assert.deepEqual(messages, ['0!', '1!', '2!']);
  });

  it('returns a message once, at its last fragment, even if that fragment is empty', () => {
    const assembly = new Assembly();
    assert.equal(assembly.add(piece(1, 'abcdef')), undefined);
    assert.equal(text(assembly.add(piece(3, ''))!), 'abcdef');
    assert.equal(assembly.add(piece(3, '')), undefined);
  });
});
