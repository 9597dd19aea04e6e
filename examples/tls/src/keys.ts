import { hkdfSync } from 'node:crypto';
import type { KeyChange, TransportContext } from '@coterie/sdk';

/** TLS options. Using a pre-shared key with TLS 1.3 limits the choice to cipher suites that use SHA-256. */
export const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** A pre-shared key, and the id with which a client tells the server which key it is using. */
export interface Psk {
  readonly id: string;
  readonly psk: Buffer;
}

/** Holds the key for outgoing connections, and a second key that is also accepted during a key rotation. */
export class Keys implements KeyChange {
  current: Psk | undefined;
  pending = false;
  private other: Psk | undefined;

  /** @param changed is called after the key in use or the set of accepted keys has changed */
  constructor(
    { key, secondaryKey, totem }: TransportContext,
    private readonly changed: () => void,
  ) {
    this.current = key && derive(key, totem.clusterName);
    this.other = secondaryKey && derive(secondaryKey, totem.clusterName);
  }

  find(id: string | undefined): Psk | undefined {
    return [this.current, this.other].find((key) => key?.id === id);
  }

  learn({ key, secondaryKey, totem }: TransportContext): void {
    secondaryKey?.fill(0);
    if (key === undefined) return;
    const next = derive(key, totem.clusterName);
    const isNew = next.id !== this.current?.id;
    if (isNew || this.pending) this.other = isNew ? next : undefined;
    this.pending = isNew;
  }

  use(): void {
    if (this.pending) [this.current, this.other, this.pending] = [this.other, this.current, false];
    this.changed();
  }

  finish(): void {
    this.use();
    this.other = undefined;
    this.changed();
  }
}

/**
 * Derives a TLS key from the cluster key, and then wipes the cluster key from memory. The cluster name is the salt, so
 * clusters with different names derive different keys.
 */
function derive(key: Uint8Array, cluster: string): Psk {
  const bytes = Buffer.from(hkdfSync('sha256', key, cluster, 'transport tls', 40));
  key.fill(0);
  return { id: bytes.toString('hex', 32), psk: bytes.subarray(0, 32) };
}
