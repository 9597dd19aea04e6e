export { DaemonCommand, NOT_QUORATE, checkLength, errorJson, numberArg } from '@coterie/cli-kit';
export { errorCode } from '@coterie/cli-kit/internal';
