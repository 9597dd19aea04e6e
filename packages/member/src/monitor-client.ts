import { connect, type StreamSocket } from '@coterie/sdk/client';
import { ASK, Answer, Question, SERVICE } from './wire.js';

/** Asks the metrics plugin of a member's node, which may run in another process. */
export async function askMonitor(
  open: () => StreamSocket,
  url: string,
  timeoutMs: number,
): Promise<{ readonly status: number; readonly body: string }> {
  const signal = AbortSignal.timeout(timeoutMs);
  await using connection = await connect({ open, service: SERVICE, signal });
  const { status, body } = await connection.call(ASK, Question, { url }, Answer, { signal });
  return { status, body: Buffer.from(body).toString() };
}
