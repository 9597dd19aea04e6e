import { CsError, type ClientFile, type ClientFiles } from '@coterie/sdk';
import { MAX_MESSAGE } from './client-messages.js';

/** The offset at which the daemon writes the handle of the buffer (struct coroipcs_zc_header, server_address). */
const HANDLE_AT = 8;
/** The offsets of a multicast request, of its fields and of its message (req_lib_cpg_mcast). */
const REQUEST_AT = 16;
const GUARANTEE_AT = REQUEST_AT + 24;
const LENGTH_AT = REQUEST_AT + 32;
const DATA_AT = REQUEST_AT + 40;

/**
 * The buffers that a client of libcpg has allocated for zero copy (cpg_zcb_alloc). They are files. The client writes a
 * message to one, and the daemon reads it on request. The daemon does not map these files, because a client that
 * truncates one would crash it.
 */
export class SharedBuffers {
  private readonly open = new Map<bigint, ClientFile>();
  private last = 0n;

  constructor(private readonly files: ClientFiles | undefined) {}

  /** Opens the client's file, and writes the handle of the buffer into it. */
  allocate(path: Uint8Array, uid: number): CsError {
    if (this.files === undefined) return CsError.NOT_SUPPORTED;
    const end = path.indexOf(0);
    const file = end < 0 ? undefined : this.files.take(Buffer.from(path.subarray(0, end)).toString(), uid);
    if (file === undefined) return CsError.ACCESS;
    const handle = this.last + 1n;
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setBigUint64(0, handle, true);
    if (!file.write(HANDLE_AT, bytes)) {
      file.close();
      return CsError.ACCESS;
    }
    this.last = handle;
    this.open.set(handle, file);
    return CsError.OK;
  }

  /**
   * Reads the message of a buffer into `memory`, which must have room for the longest one. Returns an error if there is
   * none.
   */
  message(handle: bigint, memory: Uint8Array): Uint8Array | CsError {
    const file = this.open.get(handle);
    if (file === undefined) return CsError.BAD_HANDLE;
    if (!file.read(LENGTH_AT, memory.subarray(0, 4))) return CsError.INVALID_PARAM;
    const length = new DataView(memory.buffer, memory.byteOffset).getUint32(0, true);
    if (length > MAX_MESSAGE) return CsError.TOO_BIG;
    const message = memory.subarray(0, length);
    return file.read(DATA_AT, message) ? message : CsError.INVALID_PARAM;
  }

  /** Returns the `Guarantee` that the client requests for this message. */
  guarantee(handle: bigint): number {
    const memory = new DataView(new ArrayBuffer(4));
    this.open.get(handle)?.read(GUARANTEE_AT, new Uint8Array(memory.buffer));
    return memory.getUint32(0, true);
  }

  free(handle: bigint): CsError {
    const file = this.open.get(handle);
    if (file === undefined) return CsError.BAD_HANDLE;
    this.open.delete(handle);
    file.close();
    return CsError.OK;
  }

  freeAll(): void {
    for (const file of this.open.values()) file.close();
    this.open.clear();
  }
}
