import type { MessagePort } from 'node:worker_threads';
import { Hello, REQUEST_HEADER } from '@coterie/sdk/client';

const LOCKS_SERVICE = 80;

/**
 * Compatibility with a `LocksClient` before 0.1.2, which does not declare its leases. Only its handshake tells them,
 * because the engine may run in another process.
 */
export function onUndeclaredLeases(port: MessagePort, found: () => void): void {
  port.once('message', (frame: unknown) => {
    if (!(frame instanceof Uint8Array) || frame.length < REQUEST_HEADER) return;
    const view = new DataView(frame.buffer, frame.byteOffset);
    const hello = Hello.decode(view, REQUEST_HEADER, frame.length - REQUEST_HEADER);
    if (hello.ok && hello.value.service === LOCKS_SERVICE) found();
  });
}
