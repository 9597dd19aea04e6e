import { NOT_TEXT } from '@coterie/sdk/host';
import { attempt, decoderFor } from '@coterie/sdk/internal';
import { BINARY_ADVICE } from './file-kinds.js';
import { LineError } from './json-values.js';

/** Enough for the byte order mark. */
const MARK_BYTES = 4;
/** Enough to tell the format of a file, and the separator of CSV. */
const HEAD_CHARS = 4096;

export interface FileText {
  /** The beginning of the text. */
  readonly head: string;
  /** The whole text, in pieces. */
  readonly texts: AsyncIterable<string>;
}

/** Decodes a file without holding it in memory. @throws LineError, also while it is read */
export async function textOfFile(chunks: AsyncIterable<Buffer>): Promise<FileText> {
  const rest = decoded(chunks);
  let head = '';
  for (let next; head.length < HEAD_CHARS && (next = await rest.next()).done !== true;) head += next.value;
  async function* texts(): AsyncGenerator<string, void> {
    yield head;
    yield* rest;
  }
  return { head, texts: texts() };
}

async function* decoded(chunks: AsyncIterable<Buffer>): AsyncGenerator<string, void> {
  let decoder: ReturnType<typeof decoderFor> | undefined;
  let first = Buffer.alloc(0);
  let line = 1;
  const decode = (bytes: Buffer, stream: boolean): string => {
    // A row may contain U+FFFD, so only a fatal decoder can tell invalid bytes from that character.
    const text = attempt(() => (decoder ??= decoderFor(first, true)).decode(bytes, { stream }));
    if (text !== undefined && !text.includes('\0')) {
      line += text.split('\n').length - 1;
      return text;
    }
    // The chunk may begin with the rest of a character.
    const [valid = ''] = decoderFor(first, false)
      .decode(bytes)
      .replace(/^\ufffd{1,3}/, '')
      .split(/[\0\ufffd]/, 1);
    throw new LineError(line + valid.split('\n').length - 1, `it ${NOT_TEXT}. ${BINARY_ADVICE}`);
  };
  for await (const chunk of chunks) {
    if (decoder !== undefined) yield decode(chunk, true);
    else if ((first = Buffer.concat([first, chunk])).length >= MARK_BYTES) yield decode(first, true);
  }
  yield decode(decoder === undefined ? first : Buffer.alloc(0), false);
}
