/** The error numbers that clients receive. They correspond to corosync's `cs_error_t`. */
export const CsError = {
  OK: 1,
  LIBRARY: 2,
  VERSION: 3,
  INIT: 4,
  TIMEOUT: 5,
  TRY_AGAIN: 6,
  INVALID_PARAM: 7,
  NO_MEMORY: 8,
  BAD_HANDLE: 9,
  BUSY: 10,
  ACCESS: 11,
  NOT_EXIST: 12,
  NAME_TOO_LONG: 13,
  EXIST: 14,
  NO_SPACE: 15,
  INTERRUPT: 16,
  NAME_NOT_FOUND: 17,
  NO_RESOURCES: 18,
  NOT_SUPPORTED: 19,
  BAD_OPERATION: 20,
  FAILED_OPERATION: 21,
  MESSAGE_ERROR: 22,
  QUEUE_FULL: 23,
  QUEUE_NOT_AVAILABLE: 24,
  BAD_FLAGS: 25,
  TOO_BIG: 26,
  NO_SECTIONS: 27,
  CONTEXT_NOT_FOUND: 28,
  TOO_MANY_GROUPS: 30,
  SECURITY: 100,
} as const;
export type CsError = (typeof CsError)[keyof typeof CsError];

const names = new Map<number, string>(
  Object.entries(CsError).map(([name, code]) => [code, `CS_ERR_${name}`]),
);

/**
 * Returns the name of an error number, such as `CS_ERR_TRY_AGAIN` for 6. For an unknown number, it returns `CS_ERR_`
 * followed by the number.
 */
export function csErrorName(code: number): string {
  return code === CsError.OK ? 'CS_OK' : (names.get(code) ?? `CS_ERR_${code}`);
}
