import {
  ClientEvent,
  ClientRequest,
  Configuration,
  Deliver,
  Guarantee,
  Join,
  McastRequestHead,
  unbounded,
} from '@coterie/engine-cpg/messages';
import type { SimulatedNode } from '@coterie/testkit';
import type { Groups } from '@coterie/web/socket.io';

const CPG_SERVICE = 2;

/** The process groups of a simulated node. */
export function groupsOf(node: SimulatedNode): Groups {
  return {
    join(name, { pid, onDeliver, onConfiguration }) {
      const client = node.connect(CPG_SERVICE);
      client.onFrame = ({ kind, id, body }) => {
        if (kind !== 'event') return;
        if (id === ClientEvent.DELIVER) {
          const decoded = Deliver.decode(body, 0, body.byteLength);
          if (decoded.ok) onDeliver(decoded.value.data, decoded.value);
        } else if (id === ClientEvent.CONFIGURATION) {
          const decoded = Configuration.decode(body, 0, body.byteLength);
          if (decoded.ok) onConfiguration(decoded.value);
        }
      };
      client.request(ClientRequest.JOIN, Join, { group: unbounded(name), pid, flags: 0 });
      const send = (data: Uint8Array): undefined => {
        const head = { guarantee: Guarantee.AGREED, length: data.length };
        client.request(ClientRequest.MCAST, McastRequestHead, head, data);
      };
      return Promise.resolve({ send, closed: new Promise(() => undefined) });
    },
  };
}
