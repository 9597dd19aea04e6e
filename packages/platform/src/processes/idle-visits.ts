import { PacketType } from '@coterie/totem/internal';

/** A program that sends back to back leaves at most this many visits without a message. */
const BETWEEN_MESSAGES = 3;
/** The fields of `RingCounters` in native/realtime.h. */
const IDLE_VISITS = 0;
const PACKETS = 1;

/**
 * Observes the ring for the guard of `takeRealtime`. It counts the visits of the token between messages at light load,
 * and all packets, which show that the event loop is not stuck.
 */
export class IdleVisits {
  count: Uint32Array = new Uint32Array(2);
  private sinceMessage = 0;

  received(_state: string, type: PacketType): void {
    this.count[PACKETS]!++;
    if (type !== PacketType.orfToken) return;
    if (this.sinceMessage < BETWEEN_MESSAGES) this.sinceMessage++;
    else this.count[IDLE_VISITS]!++;
  }

  delivered(): void {
    this.sinceMessage = 0;
  }

  originated(): void {}
  state(): void {}
  configuration(): void {}
  synchronised(): void {}
}
