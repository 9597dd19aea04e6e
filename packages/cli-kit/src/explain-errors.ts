import { CoterieError, csErrorName } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';

/**
 * Waits for a service's response, and replaces a `ServiceError` with a `CoterieError` that explains the failure to the
 * user.
 * @param explanations the messages, keyed by CS_ERR number. An error without an explanation is rethrown unchanged.
 */
export async function explainErrors<T>(
  answer: Promise<T>,
  explanations: Readonly<Partial<Record<number, string>>>,
): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    const explanation = error instanceof ServiceError ? explanations[error.csError] : undefined;
    if (!(error instanceof ServiceError) || explanation === undefined) throw error;
    throw new CoterieError(error.code, `${explanation} (${csErrorName(error.csError)})`, { cause: error });
  }
}
