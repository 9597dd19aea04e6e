import { cstring, rest, struct, u32 } from '@coterie/sdk';

/** The service of the member's own engine. */
export const SERVICE = 85;

/** The request for what monitoring would ask over HTTP. */
export const ASK = 0;
export const Question = struct({ url: cstring(64) });
export const Answer = struct({ status: u32, body: rest });
