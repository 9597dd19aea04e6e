import type { NodeId } from '@coterie/sdk';
import { Role } from './ring-messages.js';

/** As many as the locks that a node can request. */
const MAX_NAMES = 10_000;

/** The roles that the ring members have announced. The lock decides who runs a program; this only reports it. */
export class Roster {
  private readonly roles = new Map<NodeId, Map<string, number>>();
  /** The singletons whose last holder has confirmed the end of its program on this ring. */
  private readonly vacant = new Set<string>();

  announced(name: string, node: NodeId, role: number): void {
    const roles = this.roles.get(node) ?? new Map<string, number>();
    this.roles.set(node, roles);
    if (role >= Role.holding) this.vacant.delete(name);
    if (role === Role.none) roles.delete(name);
    else if (roles.size < MAX_NAMES || roles.has(name)) roles.set(name, role);
  }

  ended(name: string, node: NodeId): void {
    const [holder, other] = this.holders(name);
    if (holder === node && other === undefined && this.vacant.size < MAX_NAMES) this.vacant.add(name);
  }

  /** Returns whether the program is known to run nowhere. That holds for one grant only. */
  takeVacancy(name: string): boolean {
    return this.vacant.delete(name);
  }

  /** A node that has left or joined may have started a program whose announcement has not arrived. */
  ringChanged(left: readonly NodeId[]): void {
    this.vacant.clear();
    for (const node of left) this.roles.delete(node);
  }

  roleOf(name: string, node: NodeId): number {
    return this.roles.get(node)?.get(name) ?? Role.none;
  }

  holders(name: string): NodeId[] {
    return [...this.roles.keys()].filter((node) => this.roleOf(name, node) >= Role.holding);
  }

  /** Each singleton that a node holds, with that node. */
  held(): { id: string; node: NodeId }[] {
    return [...this.roles].flatMap(([node, roles]) =>
      [...roles].filter(([, role]) => role >= Role.holding).map(([id]) => ({ id, node })),
    );
  }

  standbys(name: string): NodeId[] {
    return [...this.roles.keys()]
      .filter((node) => this.roleOf(name, node) === Role.standby)
      .sort((a, b) => a - b);
  }
}
