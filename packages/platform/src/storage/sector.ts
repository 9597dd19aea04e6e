/** A disk writes this many bytes at once: after a power loss it has the old or the new ones. */
export const SECTOR = 512;
