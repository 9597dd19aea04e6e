/** Milliseconds without a token after which a ring of programs alone looks for lost members. */
export const SHORT_TOKEN = 400;
