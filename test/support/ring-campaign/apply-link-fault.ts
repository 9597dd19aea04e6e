import type { LinkFault } from './fault.js';
import type { FaultTarget } from './fault-target.js';

/** No node is there. */
const STRANGER = '10.255.255.254';

export function applyLinkFault(fault: LinkFault, { world, keys }: FaultTarget): void {
  const { network, ids } = world;
  switch (fault.kind) {
    case 'link': {
      const { link, from, to, bothWays, conditions } = fault;
      for (const a of from === null ? ids : [from]) {
        for (const b of to === null ? ids : [to]) {
          if (a === b) continue;
          Object.assign(network.line(a, b, link), conditions);
          if (bothWays) Object.assign(network.line(b, a, link), conditions);
        }
      }
      return;
    }
    case 'interface': {
      const card = network.interface(fault.node, fault.link);
      if (fault.mtu === null) card.up = false;
      else card.mtu = fault.mtu;
      return;
    }
    case 'newKey':
      return keys?.change(fault.key, fault.pace);
    case 'intruder': {
      const { node, link, time } = fault;
      const nonsense = new Uint8Array(fault.bytes).fill(1);
      for (const from of ids) {
        const heard = network.line(from, node, link).last?.bytes;
        const sender = world.alive(from);
        world.schedule.after(time, () => {
          // On kronosnet's wire nothing tells a fragment of a former life from one of a frame that has its number now.
          if (heard !== undefined && sender?.alive) network.intrude(from, node, link, heard);
        });
        network.intrude(from, node, link, nonsense);
        network.intrude(from, node, link, nonsense, STRANGER);
      }
      return;
    }
    case 'wrongKey':
      world.crash(fault.node);
      keys?.misplace(fault.node);
      return world.start(fault.node);
  }
}
