import { BySession, CsError, type Infer, type Session } from '@coterie/sdk';
import type { WriteMessage } from './ring-messages.js';
import { MAX_VALUE } from './wire.js';

interface Upload {
  readonly table: number;
  readonly key: Uint8Array;
  readonly pieces: Uint8Array[];
  size: number;
}

/**
 * The first pieces of values that programs are sending. Each ring begins without any, so no new member can miss one.
 */
export class Uploads {
  private readonly all = new BySession<Upload>();
  /** Bytes of all pieces. */
  size = 0;

  /** Keeps a piece. Otherwise returns why not. */
  add(message: Infer<typeof WriteMessage>): CsError {
    const { session, table, key, offset, data } = message;
    if (offset === 0) {
      this.drop(session);
      this.all.set(session, { table, key: key.slice(), pieces: [], size: 0 });
    }
    const upload = this.before(message);
    if (upload === undefined) return CsError.TRY_AGAIN;
    if (offset + data.length > MAX_VALUE) return CsError.TOO_BIG;
    upload.pieces.push(data.slice());
    upload.size += data.length;
    this.size += data.length;
    return CsError.OK;
  }

  /** The whole value, with the data of this message as its end. Returns undefined if earlier pieces are missing. */
  complete(message: Infer<typeof WriteMessage>): Uint8Array | undefined {
    const { session, offset, data } = message;
    if (offset === 0) return data.slice();
    const upload = this.before(message);
    if (upload === undefined) return undefined;
    this.drop(session);
    return join([...upload.pieces, data], offset + data.length);
  }

  drop(session: Session): void {
    this.size -= this.sizeOf(session);
    this.all.delete(session);
  }

  /** Bytes of the pieces of one program. */
  sizeOf(session: Session): number {
    return this.all.get(session)?.size ?? 0;
  }

  /** The pieces that this one continues. */
  private before({ session, table, key, offset }: Infer<typeof WriteMessage>): Upload | undefined {
    const upload = this.all.get(session);
    if (upload?.table !== table || upload.size !== offset) return undefined;
    return Buffer.compare(upload.key, key) === 0 ? upload : undefined;
  }

  /** These sessions are over. */
  end(ended: (session: Session) => boolean, only?: Session): void {
    for (const [session] of this.all.ended(ended, only)) this.drop(session);
  }

  clear(): void {
    this.all.clear();
    this.size = 0;
  }
}

function join(pieces: readonly Uint8Array[], size: number): Uint8Array {
  const whole = new Uint8Array(size);
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
