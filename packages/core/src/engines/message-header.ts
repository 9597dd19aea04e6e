/** The size of a service message's header: i32 id at 0, i32 size at 8, and padding. */
export const MESSAGE_HEADER = 16;

/** The id of message `fn` of a service. */
export function messageId(service: number, fn: number): number {
  return ((service << 16) | fn) >>> 0;
}
