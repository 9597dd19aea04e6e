import { createConnection } from 'node:net';
import { CsError } from '../diagnostics/cs-error.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import type { Infer } from '../codec/codec.js';
import { onAbort } from '../portable/abort.js';
import { oneLine } from '../portable/escape.js';
import { FrameReader } from './frame-reader.js';
import {
  DIAGNOSTIC_HELLO,
  ERROR_AT,
  HELLO_ID,
  Hello,
  ID_AT,
  KIND_AT,
  RESPONSE_HEADER,
  STREAM_VERSION,
  Welcome,
} from './frames.js';
import { type Inflow, SocketInflow, streamInflow } from './inflow.js';
import { encodeFrame } from './outbox.js';
import { ServiceError } from './service-error.js';
import type { StreamSocket } from './stream-socket.js';

/**
 * Bytes of the daemon's answer to the handshake. The client reads exactly this many, and leaves what follows in the
 * socket.
 */
const WELCOME_FRAME = RESPONSE_HEADER + Welcome.least;
/** No daemon needs longer frames. */
const MAX_FRAME_BYTES = 64 * 1024 * 1024;

/** Bytes of the longest frame with a reason for a refusal. */
const MAX_REFUSAL_BYTES = 8192;

let isDiagnostic = false;

/**
 * Allows this thread to use the connections that a daemon reserves for an administrator's diagnostic tools. These
 * connections remain available when the daemon has reached its connection limit.
 */
export function useReservedConnections(): void {
  isDiagnostic = true;
}

/** The daemon has refused a connection, perhaps with a reason. */
export class Refusal extends ServiceError {
  constructor(
    csError: number,
    what: string,
    readonly reason: string | undefined,
  ) {
    super('COTERIE_E_CLIENT_REFUSED', csError, reason === undefined ? what : `${what} (${reason})`);
  }
}

/** A connection after the handshake. The flow is off. */
export interface Greeted {
  readonly inflow: Inflow;
  readonly reader: FrameReader;
  readonly welcome: Infer<typeof Welcome>;
}

/** How the wait for the daemon's answer has ended. */
type Answer = 'came' | 'closed' | { readonly failure: NodeJS.ErrnoException };

/**
 * Opens the daemon's socket and asks for a service.
 *
 * @throws CoterieError COTERIE_E_CLIENT_ABSENT, _ACCESS, _LOST, _PROTOCOL, _REFUSED. The error is made here and not
 * in the socket's handlers, so that its stack leads to the caller.
 */
export async function shakeHands(
  path: string,
  service: number,
  signal: AbortSignal | undefined,
  open?: () => StreamSocket,
): Promise<Greeted> {
  const inflow = open
    ? streamInflow(open())
    : new SocketInflow((onread) => createConnection({ path, onread }));
  const reader = new FrameReader(WELCOME_FRAME, WELCOME_FRAME);
  try {
    const answer = await greet(inflow, reader, service, signal);
    if (answer === 'closed') {
      const message = `the node at ${path} closed the connection during the handshake`;
      throw new CoterieError('COTERIE_E_CLIENT_LOST', message);
    }
    if (answer !== 'came') throw unreachable(answer.failure, path);
    const welcome = readWelcome(reader, path, service);
    reader.smallest = RESPONSE_HEADER;
    reader.largest = welcome.maxMessageSize;
    return { inflow, reader, welcome };
  } catch (error) {
    inflow.socket.on('error', () => {}).destroy();
    throw error;
  }
}

function greet(
  inflow: Inflow,
  reader: FrameReader,
  service: number,
  signal: AbortSignal | undefined,
): Promise<Answer> {
  const { socket } = inflow;
  return new Promise((resolve, reject) => {
    let stopWaiting = (): void => undefined;
    const settle = (answer: Answer) => {
      inflow.flow(false);
      socket.off('error', onError).off('close', onClose);
      stopWaiting();
      resolve(answer);
    };
    inflow.data = (chunk) => {
      reader.push(chunk, inflow.lends);
      if (reader.next() || reader.fault !== undefined) settle('came');
    };
    const onError = (failure: NodeJS.ErrnoException) => settle({ failure });
    const onClose = () => settle('closed');
    const aborted = () => {
      reject(signal?.reason as Error);
      settle('closed');
    };
    socket.on('error', onError).on('close', onClose);
    stopWaiting = onAbort(signal, aborted);
    const hello = encodeFrame(HELLO_ID, Hello, { version: STREAM_VERSION, service }, undefined);
    if (isDiagnostic) hello[KIND_AT] = DIAGNOSTIC_HELLO;
    socket.write(hello);
  });
}

function readWelcome(reader: FrameReader, path: string, service: number): Infer<typeof Welcome> {
  const nonsense = (what: string) =>
    new CoterieError(
      'COTERIE_E_CLIENT_PROTOCOL',
      `the program that listens at ${path} is not a Coterie daemon: ${what}`,
    );
  if (reader.fault !== undefined) throw nonsense(reader.fault);
  const { view, offset, length } = reader;
  const id = view.getInt32(offset + ID_AT, true);
  if (id !== HELLO_ID) throw nonsense(`its first frame has the id ${id}`);
  const error = view.getInt32(offset + ERROR_AT, true);
  if (error !== CsError.OK) {
    const what = `the node at ${path} refuses connections to service ${service}`;
    throw new Refusal(error, what, readReason(reader));
  }
  const welcome = Welcome.decode(view, offset + RESPONSE_HEADER, length - RESPONSE_HEADER);
  if (!welcome.ok) throw nonsense(welcome.reason);
  const { version, maxMessageSize } = welcome.value;
  if (version !== STREAM_VERSION) throw nonsense(`it accepts, yet with version ${version} of the stream`);
  if (maxMessageSize < WELCOME_FRAME || maxMessageSize > MAX_FRAME_BYTES) {
    throw nonsense(`it wants frames of up to ${maxMessageSize} bytes`);
  }
  return welcome.value;
}

/** Reads the frame that may follow a refusal. The daemon writes both at once. */
function readReason(reader: FrameReader): string | undefined {
  reader.smallest = RESPONSE_HEADER;
  reader.largest = MAX_REFUSAL_BYTES;
  if (!reader.next()) return undefined;
  const { view, offset, length } = reader;
  const at = view.byteOffset + offset + RESPONSE_HEADER;
  const text = Buffer.from(view.buffer, at, length - RESPONSE_HEADER).toString();
  return oneLine(text);
}

function unreachable(error: NodeJS.ErrnoException, path: string): CoterieError {
  switch (error.code) {
    case 'ENOENT':
    case 'ECONNREFUSED':
      return new CoterieError(
        'COTERIE_E_CLIENT_ABSENT',
        `no daemon listens at ${path}: start coteried, or name the run folder it uses (COTERIE_RUN_DIR)`,
        { cause: error },
      );
    case 'EACCES':
    case 'EPERM':
      return new CoterieError('COTERIE_E_CLIENT_ACCESS', `this user may not open ${path}`, { cause: error });
    default:
      return new CoterieError(
        'COTERIE_E_CLIENT_LOST',
        `the connection to ${path} failed during the handshake: ${error.message}`,
        { cause: error },
      );
  }
}
