import type { Complaints, Logger } from '@coterie/sdk';

/** Warns if the kernel has granted one of the receive buffers less than `enough` of the `wanted` bytes. */
export function warnOfSmallBuffers(
  log: Logger,
  granted: readonly number[],
  wanted: number,
  enough: number,
): void {
  const small = granted.find((bytes) => bytes < enough);
  if (small === undefined) return;
  log.warn(
    `The receive buffer has ${small} bytes instead of ${wanted}, so packets may be dropped under load.` +
      (process.platform === 'linux' ? ` Raise the limit with: sysctl -w net.core.rmem_max=${wanted}` : ''),
  );
}

/** Warns of packets from addresses outside the nodelist, whenever more of them have been dropped. */
export class UnlistedSenders {
  private reported = 0;

  report(
    complaints: Complaints,
    dropped: number,
    sockets: Iterable<{ stranger(): string | undefined }>,
  ): void {
    if (dropped === this.reported) return;
    const last = Array.from(sockets, (socket) => socket.stranger()).find((one) => one !== undefined);
    const text = `Packets from addresses that are not in the nodelist were dropped: ${dropped} so far, the last from ${last}`;
    if (complaints.warn(text, 'strangers')) this.reported = dropped;
  }
}
