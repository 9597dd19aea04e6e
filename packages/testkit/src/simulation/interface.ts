/** Size of the headers of IPv4 and UDP together, in bytes. */
export const HEADERS = 28;

/** The network interface of a node on a link. Tests may change the fields at any time. */
export class NetworkInterface {
  up = true;
  /** The size of the largest IP packet that the interface can carry, in bytes. */
  mtu = 1500;

  calm(): void {
    this.up = true;
    this.mtu = 1500;
  }
}
