/**
 * The options of MiniSearch. VitePress sends these functions to the browser as source text, so they must not use anything
 * outside themselves.
 */
export const miniSearch = {
  options: {
    /**
     * A name with underscores is also found from each of its words on. If a heading is such a name, as in the list of error
     * codes, it gets the term "#NAME" too.
     * @param {string} text @param {string} [field]
     */
    tokenize: (text, field) => [
      ...(text.match(/[\p{L}\p{N}_]+/gu) ?? []).flatMap((name) =>
        name.split('_').map((_, i, words) => words.slice(i).join('_')),
      ),
      ...(field === 'title' && /^\w+_\w+$/.test(text) ? [`#${text}`] : []),
    ],
    /** Drops the words that only make a sentence of a question. @param {string} term */
    processTerm: (term) =>
      /^(an?|the|i|my|we|our|you|your|it|its|this|that|there|is|are|was|be|do|does|did|can|could|should|would|will|how|what|which|where|when|to|of|in|on|at|for|from|with|and|or|if|s|t)$/i.test(
        term,
      )
        ? null
        : term.toLowerCase(),
  },
  searchOptions: {
    // A section need not contain every word of a question. Its score is multiplied by the number that it contains.
    combineWith: /** @type {const} */ ('OR'),
    /** @param {string} text */
    tokenize: (text) =>
      (text.match(/[\p{L}\p{N}_]+/gu) ?? []).flatMap((word) =>
        word.includes('_') ? [word, `#${word}`] : word,
      ),
    /** @param {string} term */
    prefix: (term) => term.length > 2,
    /** @param {string} term */
    fuzzy: (term) => (term.length > 4 && !term.startsWith('#') ? 0.2 : false),
    /** The section about a name comes before all that mention it. @param {string} term */
    boostTerm: (term) => (term.startsWith('#') ? 100 : 1),
    /** The many short sections of the generated pages would hide the guides. @param {string} id */
    boostDocument: (id) =>
      /\/(start|concepts|building|operating)\//.test(id) ? 2 : /\/(api\/|CHANGELOG)/.test(id) ? 0.3 : 1,
  },
};
