/**
 * The base class of every error that callers distinguish by its `code`. Neither the message nor the `facts`
 * may contain plaintext, keys, keywords or people's names. A subclass sets `name` itself, because minifiers
 * rename classes.
 */
export class CodedError<Code extends string, Facts = undefined> extends Error {
  readonly code: Code;
  /** Details such as ids and counts. The property is absent on error classes that define no facts. */
  declare readonly facts: Facts;

  /** The message defaults to the code. */
  constructor(code: Code, init: { message?: string; facts?: Facts; cause?: unknown } = {}) {
    const { message = code, facts, cause } = init;
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    if (facts !== undefined) this.facts = facts;
  }
}
