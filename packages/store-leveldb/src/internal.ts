/** For the commands of `@coterie/cli`. These exports are not public. */
export { askNode } from './reading/ask-node.js';
export { LATEST, momentOf, momentText } from './reading/moments.js';
export { ArchiveReader } from './reading/reader.js';
export type { Gap } from './reading/texts-since.js';
