import type { Readable, Writable } from 'node:stream';
import { Channel, messageOf, type Message, type Requests } from './protocol.js';
import type { Operator } from './step.js';

/**
 * The node's end of a session. It returns once the connection has ended and the last request has been carried out.
 * @param open is called at the first request
 */
export async function serve(
  input: Readable,
  output: Writable,
  open: (operator: Operator) => Promise<Requests>,
  silence?: number,
): Promise<void> {
  const running: Promise<void>[] = [];
  let node: Promise<Requests> | undefined;
  let answer: ((objection: string) => void) | undefined;
  const operator: Operator = {
    say: (note) => channel.send({ note }),
    mayStop(direction) {
      channel.send({ mayStop: direction });
      const answered = new Promise<string>((resolve) => (answer = resolve));
      return Promise.race([channel.ended.then(() => undefined), answered]);
    },
  };
  const carryOut = async (id: number, request: keyof Requests, value: unknown): Promise<void> => {
    try {
      channel.send({ id, value: await (await (node ??= open(operator)))[request](value as never) });
    } catch (error) {
      channel.send({ id, error: messageOf(error) });
    }
  };
  const receive = ({ id, request, value, objection }: Message): void => {
    if (objection !== undefined) answer?.(objection);
    if (id !== undefined && request !== undefined) running.push(carryOut(id, request, value));
  };
  const channel = new Channel(input, output, receive, silence);
  await channel.ended;
  input.destroy();
  await Promise.all(running);
}
