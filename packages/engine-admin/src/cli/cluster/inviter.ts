import { fork } from 'node:child_process';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Flags } from '@coterie/cli-kit';
import type { Offer } from './invitations.js';
import { Membership } from './membership.js';
import { refusal } from './refusal.js';

export type InviterReport = { readonly tokens: readonly string[] } | { readonly error: string };

export const invitationFlags = {
  expires: Flags.integer({
    summary: 'Lifetime of the invitations',
    helpValue: 'SECONDS',
    default: 900,
    min: 1,
    max: 86_400,
  }),
  port: Flags.integer({
    summary: 'TCP port on which this node waits for the invited machines',
    default: 5405,
    min: 1,
    max: 65_535,
  }),
};

export function controlSocket(runDir: string): string {
  return join(runDir, 'invitations.sock');
}

/** Withdraws the open invitations of this node. Returns whether it had any. */
export function withdraw(runDir: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    connect(controlSocket(runDir))
      .on('error', (error: NodeJS.ErrnoException) => {
        if (error.code === 'EACCES')
          reject(refusal('only the user who has invited, or root, can withdraw invitations', error));
      })
      .on('close', (failed) => resolve(!failed))
      .resume();
  });
}

/** Replaces the invitations of this node, and returns the new tokens. */
export async function invite(
  runDir: string,
  count: number,
  { expires, port }: { readonly expires: number; readonly port: number },
  say: (line: string) => void,
): Promise<readonly string[]> {
  const host = count > 0 ? await new Membership(runDir).host() : undefined;
  if (await withdraw(runDir)) say('The earlier invitations of this node are withdrawn.');
  if (host === undefined) return [];
  const tokens = await startInviter(runDir, { ...host, port, count, lifetime: expires * 1000 });
  const lifetime = expires % 60 === 0 ? `${expires / 60} min` : `${expires} s`;
  say(
    `\nRun ${count === 1 ? 'this on the new machine' : 'one of these on each new machine'} within ${lifetime}:\n`,
  );
  for (const token of tokens) say(`  coterie cluster join ${token}`);
  say(
    `\nA token works once. Keep it secret: it gets the key of the cluster, from TCP port ${port} of ${host.address}.`,
  );
  return tokens;
}

function startInviter(runDir: string, offer: Offer): Promise<readonly string[]> {
  const child = fork(new URL('inviter-main.js', import.meta.url), [JSON.stringify({ runDir, offer })], {
    cwd: '/',
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  return new Promise((resolve, reject) => {
    child.once('message', (report: InviterReport) => {
      child.unref();
      if ('tokens' in report) resolve(report.tokens);
      else reject(refusal(report.error));
    });
    child.once('error', reject);
    child.once('disconnect', () => reject(refusal('the process that holds the invitations has ended')));
  });
}
