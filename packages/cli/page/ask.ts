/** Asks the command for JSON. @throws Error with a message for the user */
export async function ask<T>(url: string, signal: AbortSignal): Promise<T> {
  const response = await fetch(url, { signal }).catch(() => {
    throw new Error('The command "coterie dashboard" is not responding.');
  });
  if (!response.ok) throw new Error((await response.text()).trim());
  return (await response.json()) as T;
}
