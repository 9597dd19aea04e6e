/** Maps the name of each request of a service to its id. */
export type RequestNames = Readonly<Record<string, number>>;

/** The name of a request for error messages. Without a name: its id. */
export function requestName(id: number, names: RequestNames | undefined): string {
  const named = Object.entries(names ?? {}).find(([, each]) => each === id);
  return `request ${named?.[0] ?? id}`;
}
