import { ip } from '../index.js';
import { Delay } from './delay.js';

const SOUND_MTU = 1500;

/** A cable between a host and the switch of a link, which connects an interface of the host to a port of the switch. */
export class Cable {
  private mended: (() => Promise<unknown>)[] = [];

  constructor(
    /** Namespace and interface of the host. */
    private readonly host: string,
    readonly device: string,
    /** Namespace, bridge and port of the switch. */
    private readonly switches: string,
    private readonly bridge: string,
    private readonly port: string,
    /** Connects the host, with this address and the length of its network's prefix. */
    readonly lay: (address: string) => Promise<void>,
  ) {}

  /** Interrupts the cable. The interfaces at both ends notice that they have no carrier. */
  async cut(): Promise<void> {
    await ip('-n', this.switches, 'link', 'set', this.port, 'down');
  }

  async join(): Promise<void> {
    await ip('-n', this.switches, 'link', 'set', this.port, 'up');
  }

  /** Limits the MTU of the host's own interface. */
  async limit(bytes: number): Promise<void> {
    const set = (mtu: number) => ip('-n', this.host, 'link', 'set', this.device, 'mtu', `${mtu}`);
    this.mended.push(() => set(SOUND_MTU));
    await set(bytes);
  }

  /** Drops longer packets in both directions without an error message to the sender. */
  async narrow(bytes: number): Promise<void> {
    const set = (mtu: number) => ip('-n', this.switches, 'link', 'set', this.port, 'mtu', `${mtu}`);
    this.mended.push(() => set(SOUND_MTU));
    await set(bytes);
  }

  /** Delays each packet by this number of milliseconds, in both directions. */
  async slow(milliseconds: number): Promise<void> {
    const delay = new Delay(this.switches, this.port);
    this.mended.push(async () => {
      await this.plug(this.bridge);
      await delay.end();
    });
    await delay.start(milliseconds, this.bridge);
    await this.plug(delay.bridge);
  }

  /** Ends all faults. */
  async mend(): Promise<void> {
    const { mended } = this;
    this.mended = [];
    for (const mend of mended) await mend();
    await this.join();
  }

  private async plug(bridge: string): Promise<void> {
    await ip('-n', this.switches, 'link', 'set', this.port, 'master', bridge);
  }
}
