# Three nodes on one machine. docs/operating/installing.md says how to make their image.

x-node: &node
  image: coterie
  # It ends what supervised programs leave behind.
  init: true
  restart: on-failure
  # Engines may take this long to end what may not go on without the ring.
  stop_grace_period: 100s
  healthcheck:
    # It fails if the node does not answer or is not quorate.
    test: ['CMD', 'coterie', 'quorum', 'status']
    interval: 30s
    timeout: 10s
    start_period: 30s

services:
  node1:
    <<: *node
    networks: { ring: { ipv4_address: 10.54.5.11 } }
    volumes: ['./corosync.conf:/etc/coterie/corosync.conf:ro', 'node1:/var/lib/coterie']
  node2:
    <<: *node
    networks: { ring: { ipv4_address: 10.54.5.12 } }
    volumes: ['./corosync.conf:/etc/coterie/corosync.conf:ro', 'node2:/var/lib/coterie']
  node3:
    <<: *node
    networks: { ring: { ipv4_address: 10.54.5.13 } }
    volumes: ['./corosync.conf:/etc/coterie/corosync.conf:ro', 'node3:/var/lib/coterie']

networks:
  # The nodes find each other by the addresses in corosync.conf.
  ring: { ipam: { config: [{ subnet: 10.54.5.0/24 }] } }

volumes:
  # A node without its state could use the number of a ring twice.
  node1:
  node2:
  node3:
