/** A mistake in the options of a campaign, or in a file that they name. The command prints only its message. */
export class InputError extends Error {}
