/* The plugin may not import another engine's client, so this entry connects the one for process groups. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CpgClient } from '@coterie/engine-cpg/client';
import type { Member } from '@coterie/member';
import { createAdapter as adapterOf, type AdapterOptions, type Groups } from '@coterie/web/socket.io';

export type { AdapterOptions, Groups };

type Adapter = Awaited<ReturnType<typeof adapterOf>>;

/** The longest wait for the member to be ready. Before that it is alone on its ring, and nobody would get its messages. */
const READY_TIMEOUT_MS = 10_000;

/** Returns the adapter at once. What it sends to other servers waits for the member. It ends with the member. */
export function createAdapter(
  member: Member | PromiseLike<Member | Groups>,
  options?: AdapterOptions,
): Adapter;
/** Returns the `adapter` for one Socket.IO server, once it is in its process group, whose servers reach each other's clients. */
export function createAdapter(cpg: Groups, options?: AdapterOptions): Promise<Adapter>;
export function createAdapter(
  node: Groups | Member | PromiseLike<Member | Groups>,
  options?: AdapterOptions,
): Adapter | Promise<Adapter> {
  if (!isMember(node) && !('then' in Object(node))) return adapterOf(node as Groups, options);
  return adapterOf(
    Promise.resolve(node).then((given) => (isMember(given) ? connect(given) : given)),
    options,
  );
}

function isMember(node: unknown): node is Member {
  return 'open' in Object(node) && 'ready' in Object(node);
}

async function connect(member: Member): Promise<Groups> {
  await Promise.race([member.ready, sleep(READY_TIMEOUT_MS, undefined, { ref: false })]);
  return CpgClient.connect(member);
}
