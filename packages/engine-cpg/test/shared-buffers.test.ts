import assert from 'node:assert/strict';
import { CsError, type ClientFile, type ClientFiles } from '@coterie/sdk';
import { ClientRequest, MAX_MESSAGE, ZeroCopyAllocate, ZeroCopyExecute } from '../dist/client-messages.js';
import { SharedBuffers } from '../dist/shared-buffers.js';
import { encode } from './fake-client.js';
import { SimulatedRing } from './simulated-ring.js';

const UID = 7;
/** The number of bytes in front of the message in a buffer. */
const HEAD = 56;

/** Files of clients, in memory. */
class MemoryFiles implements ClientFiles {
  readonly files = new Map<string, Buffer>();
  open = 0;

  take(path: string, uid: number): ClientFile | undefined {
    const file = this.files.get(path);
    if (file === undefined || uid !== UID) return undefined;
    this.open++;
    return {
      read: (at, into) => at <= file.length && file.copy(into, 0, at) === into.length,
      write: (at, bytes) => at + bytes.length <= file.length && file.set(bytes, at) === undefined,
      close: () => void this.open--,
    };
  }

  /** A file with this message, as libcpg makes it. */
  make(path: string, message: Uint8Array, claimed = message.length): Buffer {
    const file = Buffer.alloc(HEAD + message.length);
    file.writeUInt32LE(claimed, 48);
    file.set(message, HEAD);
    this.files.set(path, file);
    return file;
  }
}

function pathOf(text: string): Uint8Array {
  const path = Buffer.alloc(128);
  path.write(text);
  return path;
}

describe('buffers of zero copy', () => {
  const memory = new Uint8Array(MAX_MESSAGE);
  let files: MemoryFiles;
  let buffers: SharedBuffers;

  beforeEach(() => {
    files = new MemoryFiles();
    buffers = new SharedBuffers(files);
  });

  it('are read anew each time until they are freed', () => {
    const one = files.make('/dev/shm/one', Buffer.from('first'));
    const two = files.make('/dev/shm/two', Buffer.from('other'));
    for (const name of ['one', 'two'])
      assert.equal(buffers.allocate(pathOf(`/dev/shm/${name}`), UID), CsError.OK);
    const [first, second] = [one.readBigUInt64LE(8), two.readBigUInt64LE(8)];
    assert.notEqual(first, second);
    const text = (handle: bigint) => Buffer.from(buffers.message(handle, memory) as Uint8Array).toString();
    assert.deepEqual([text(first), text(second)], ['first', 'other']);
    one.writeUInt32LE(3, 40);
    assert.deepEqual([buffers.guarantee(first), buffers.guarantee(second)], [3, 0]);
    one.write('again', HEAD);
    assert.equal(text(first), 'again');
    assert.equal(buffers.free(first), CsError.OK);
    assert.equal(buffers.free(first), CsError.BAD_HANDLE);
    assert.equal(buffers.message(first, memory), CsError.BAD_HANDLE);
    buffers.freeAll();
    assert.equal(files.open, 0);
  });

  it('are refused without a file of the client, or without a port to open it', () => {
    files.make('/dev/shm/one', Buffer.from('first'));
    assert.equal(buffers.allocate(pathOf('/dev/shm/none'), UID), CsError.ACCESS);
    assert.equal(buffers.allocate(pathOf('/dev/shm/one'), UID + 1), CsError.ACCESS);
    assert.equal(buffers.allocate(Buffer.alloc(128, 'x'), UID), CsError.ACCESS, 'a path without end');
    assert.equal(new SharedBuffers(undefined).allocate(pathOf('/dev/shm/one'), UID), CsError.NOT_SUPPORTED);
    files.files.set('/dev/shm/short', Buffer.alloc(15));
    assert.equal(buffers.allocate(pathOf('/dev/shm/short'), UID), CsError.ACCESS);
    assert.equal(files.open, 0);
  });

  it('are refused if their length is wrong', () => {
    const lies: readonly [claimed: number, answer: CsError][] = [
      [6, CsError.INVALID_PARAM],
      [MAX_MESSAGE, CsError.INVALID_PARAM],
      [MAX_MESSAGE + 1, CsError.TOO_BIG],
      [0xffffffff, CsError.TOO_BIG],
    ];
    for (const [claimed, answer] of lies) {
      const file = files.make('/dev/shm/one', Buffer.from('first'), claimed);
      buffers.allocate(pathOf('/dev/shm/one'), UID);
      assert.equal(buffers.message(file.readBigUInt64LE(8), memory), answer, `${claimed}`);
    }
    files.files.set('/dev/shm/short', Buffer.alloc(16));
    buffers.allocate(pathOf('/dev/shm/short'), UID);
    const handle = files.files.get('/dev/shm/short')!.readBigUInt64LE(8);
    assert.equal(buffers.message(handle, memory), CsError.INVALID_PARAM, 'no room for a length');
  });

  it('are sent to the group when the send queue accepts them, and are freed when their client disconnects', () => {
    const ring = new SimulatedRing();
    const node = ring.start(1, files);
    ring.change([1]);
    const client = Object.assign(ring.member(1, 'g', 1), { uid: UID });
    const file = files.make('/dev/shm/one', Buffer.from('shared'));
    const allocation = encode(ZeroCopyAllocate, { size: BigInt(file.length), path: pathOf('/dev/shm/one') });
    assert.equal(node.request(client, ClientRequest.ZERO_COPY_ALLOCATE, allocation), CsError.OK);
    const handle = encode(ZeroCopyExecute, { handle: file.readBigUInt64LE(8) });
    const results = [true, false].map((refuses) => {
      node.refuses = refuses;
      return node.request(client, ClientRequest.ZERO_COPY_EXECUTE, handle);
    });
    ring.settle();
    assert.deepEqual([results, client.texts()], [[CsError.TRY_AGAIN, CsError.OK], ['shared']]);
    ring.form([1]);
    assert.equal(node.request(client, ClientRequest.ZERO_COPY_EXECUTE, handle), 'busy');
    client.close('gone');
    assert.equal(files.open, 0);
  });

  it('can be numerous', () => {
    files.make('/dev/shm/one', Buffer.from('first'));
    for (let i = 0; i < 2000; i++) assert.equal(buffers.allocate(pathOf('/dev/shm/one'), UID), CsError.OK);
    buffers.freeAll();
    assert.equal(files.open, 0);
  });
});
