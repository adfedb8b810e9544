import {
  mailAskedSchema,
  mailSchema,
  type MailLanguage,
  type MailPreferences,
  type MailTopic,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** The signed-in person's e-mail notifications: whether her institution sends them, and on which topics. */
export class EmailSubscriptions {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Returns the account's notification settings. */
  async find(options: CallOptions = {}): Promise<MailPreferences> {
    return await this.#connection.api.get('/mail', mailSchema, options);
  }

  /**
   * Saves notification settings. Returns false if the address is not verified yet: a code was then mailed to
   * it, which must be passed to `confirm`.
   */
  async choose(
    choice: {
      readonly address: string;
      readonly topics: readonly MailTopic[];
      readonly language: MailLanguage;
    },
    options: CallOptions = {},
  ): Promise<boolean> {
    return await this.#ask('/mail', choice, options);
  }

  /** Confirms an address, and returns whether the code was right. */
  async confirm(code: string, options: CallOptions = {}): Promise<boolean> {
    return await this.#ask('/mail/confirmation', { code }, options);
  }

  /** Stops all mail and deletes the address. */
  async stop(options: CallOptions = {}): Promise<void> {
    await this.#connection.api.bytes({ method: 'DELETE', path: '/mail' }, 1024, options);
  }

  async #ask(path: string, json: unknown, options: CallOptions): Promise<boolean> {
    return (await this.#connection.api.post(path, json, mailAskedSchema, options)).isConfirmed;
  }
}
