import { hasTranslation, t } from '../../i18n/translate.ts';
import type { ErrorDetails, SerializedError } from './protocol.ts';

/** A failed call, with user-facing text: what happened, what is safe and what to do. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly code: string;
  readonly reason: SerializedError['reason'];
  readonly facts: ErrorDetails;
  readonly #api: SerializedError['api'];

  constructor(serialized: SerializedError) {
    super(serialized.code);
    this.code = serialized.code;
    this.reason = serialized.reason;
    this.facts = serialized.facts;
    this.#api = serialized.api;
  }

  /** The ledger's refusal code, if the ledger refused. */
  get refusal(): string | undefined {
    const refusal = this.facts['refusal'];
    return typeof refusal === 'string' ? refusal : undefined;
  }

  get what(): string {
    const { refusal } = this;
    if (refusal !== undefined) {
      const key = `refusal.${refusal}`;
      if (hasTranslation(key)) return t(key);
    }
    return this.#words('message');
  }

  get safe(): string {
    return this.#words('safe');
  }

  get action(): string {
    const key = `refusal.${this.refusal ?? ''}.action`;
    if (this.refusal !== undefined && hasTranslation(key)) return t(key);
    return this.#words('action');
  }

  /** Our translated text for the code, or else the node's text, or else a generic one. */
  #words(part: 'message' | 'safe' | 'action'): string {
    // In the HTTP API, the fact `what` is a fixed name for the service that refused, such as `mail`.
    const subject = this.#api === undefined ? this.reason : this.facts['what'];
    const narrower = `error.${this.code}.${typeof subject === 'string' ? subject : ''}.${part}`;
    if (hasTranslation(narrower)) return t(narrower);
    const key = `error.${this.code}.${part}`;
    if (hasTranslation(key)) return t(key);
    return this.#api?.[part] ?? t(`error.unforeseen.${part}`);
  }
}
