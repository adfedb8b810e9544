/**
 * Keeps people's addresses while no mail server is configured. That may be a mistake, as after a restore with an old
 * configuration, and deleting them would stop everybody's urgent e-mails for good.
 */
import { equalBytes } from '#crypto';
import { describeFailure } from '../api/errors.ts';
import type { MailNotifierInit } from './mail-notifier.ts';
import { SubscriberStore, type Subscriber } from './subscriber-store.ts';

type UnusedAddressesInit = Omit<MailNotifierInit, 'options'>;

export class UnusedAddresses {
  readonly #init: UnusedAddressesInit;
  readonly #store: SubscriberStore;
  readonly #unsubscribe: () => void;

  constructor(init: UnusedAddressesInit) {
    this.#init = init;
    this.#store = new SubscriberStore(init);
    this.#forgetDeparted(this.#store.people());
    this.#unsubscribe = init.services.onEvent((event) => {
      if (event.kind === 'block' && !this.#store.isEmpty) this.#readBlock(event.block.height);
    });
  }

  find(person: Uint8Array): Subscriber | undefined {
    return this.#store.find(person);
  }

  forget(person: Uint8Array): void {
    this.#store.forget(person);
  }

  stop(): void {
    this.#unsubscribe();
    this.#store.close();
  }

  #readBlock(height: number): void {
    const { services, logger } = this.#init;
    try {
      const targets = services.notificationTargets(height, 0) ?? [];
      this.#forgetDeparted(targets.flatMap((target) => (target.kind === 'gone' ? target.people : [])));
    } catch (error) {
      logger.error(describeFailure(error), 'mailing-failed');
    }
  }

  /** A ledger that is behind may lack an account, or show its former home. */
  #forgetDeparted(people: readonly Uint8Array[]): void {
    const { services } = this.#init;
    for (const person of people) {
      const account = services.account(person);
      if (account === undefined) continue;
      const hasMoved =
        !equalBytes(account.home, services.nodeId) && services.status().condition === 'working';
      if (hasMoved || account.state === 'revoked' || account.state === 'refused') this.forget(person);
    }
  }
}
