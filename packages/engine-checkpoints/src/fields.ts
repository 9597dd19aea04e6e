import { bytes, u32 } from '@coterie/sdk';

/** The last fields of a message about a table's name, about one key, or about a key and its data. */
export const NAME = { nameSize: u32, name: bytes('nameSize') };
export const KEY = { keySize: u32, key: bytes('keySize') };
export const KEY_AND_DATA = { keySize: u32, dataSize: u32, key: bytes('keySize'), data: bytes('dataSize') };
