/** The name of a test begins with those of its `describe` blocks, joined by " > ", as Vitest prints it. */
export interface NamedTest {
  file: string;
  name: string;
}

/** A sequence for `npm run disasters`, and the rule that the judge must find broken. */
export interface JudgedSequence {
  sequence: string;
  rule: string;
}

/** A change that breaks one promise of the product, and the check that must notice it. */
export interface Mutation {
  name: string;
  promise: string;
  file: string;
  /** This text must occur exactly once in the file. A space matches any white space, so lines may be wrapped anew. */
  from: string;
  to: string;
  caughtBy: NamedTest | JudgedSequence;
}
