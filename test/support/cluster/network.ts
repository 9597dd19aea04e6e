/** The address of a node as the nodelist has it. */
export interface Endpoint {
  readonly address: string;
  /** The default is the port of the transport. */
  readonly port?: number;
  /** The addresses of the node on links 1, 2, ... */
  readonly others?: readonly string[];
}

/** The network of a cluster's daemons, and the faults that it can have. The nodes are 1, 2, 3 and so on. */
export interface Network {
  /** Returns the addresses that the nodelist of this node has. */
  seenBy(node: number): readonly Endpoint[];
  /** Returns the command that runs `command` on the host of a node. The program ends with this process. */
  on(node: number, ...command: string[]): [string, ...string[]];
  /** Returns the command that runs `command` so that it reaches the daemon with process id `pid`. */
  beside(pid: number, ...command: string[]): [string, ...string[]];
  /** Whether a process from {@link on} has reached its host. */
  arrived(pid: number): boolean;
  /** Divides the network, so that only nodes of the same side reach each other. */
  partition(...sides: (readonly number[])[]): Promise<void>;
  /** Drops this share, from 0 to 1, of the packets to a node. */
  lose(node: number, share: number): Promise<void>;
  /** Ends all faults. */
  heal(): Promise<void>;
  dispose(): Promise<void>;
}
