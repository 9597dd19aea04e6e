import { PacketType } from '@coterie/totem/internal';

/** A program that sends back to back leaves at most this many visits without a message. */
const BETWEEN_MESSAGES = 3;

/**
 * Observes the ring, and counts the visits of the token between messages at light load, for the guard of
 * `takeRealtime`.
 */
export class IdleVisits {
  count: Uint32Array = new Uint32Array(1);
  private sinceMessage = 0;

  received(_state: string, type: PacketType): void {
    if (type !== PacketType.orfToken) return;
    if (this.sinceMessage < BETWEEN_MESSAGES) this.sinceMessage++;
    else this.count[0]!++;
  }

  delivered(): void {
    this.sinceMessage = 0;
  }

  originated(): void {}
  state(): void {}
  configuration(): void {}
  synchronised(): void {}
}
