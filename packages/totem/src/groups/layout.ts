/*
 * A packet of the process-group layer (totempg), the payload of an mcast:
 *
 *   0  version u16, 2  type u16: 0
 *   4  fragmented u8: 0, or the id under which the sender's next packet continues the last message
 *   5  continuation u8: the value of `fragmented` in the sender's previous packet
 *   6  n u16: the number of parts, at least one
 *   8  n lengths u16, then the parts without gaps
 */

/** The size in bytes of the fields in front of the lengths. */
export const PG_HEADER_SIZE = 8;

/** The maximum size of a message that this node sends, including the group prefix and the service header. */
export const MAX_MESSAGE_SIZE = 0x10_0000 + 4096;

/** The maximum size of a sender's reassembly buffer. A corosync node aborts if it is exceeded. */
export const MAX_ASSEMBLY_SIZE = 0x10_0000 + 0x1_0000;
