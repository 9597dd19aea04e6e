export { readerGone } from '@coterie/cli-kit';
export { outputWritten } from '@coterie/cli-kit/internal';
