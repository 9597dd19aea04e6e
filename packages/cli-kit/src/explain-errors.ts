import { CoterieError, csErrorName } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';

/**
 * Waits for the answer of a service, and explains its errors to the user.
 * @param explanations keyed by CS_ERR; an error without an explanation is rethrown unchanged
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
