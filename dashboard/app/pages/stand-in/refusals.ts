import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { GuestHome } from '../../state/guest.ts';
import { networkStatus } from '../../state/network.ts';
import { CallError } from '../../worker/rpc/call-error.ts';

type Cause = 'unknown' | 'returned' | 'network' | 'provider';

/** Rewords a failed sign-in at a stand-in, where the usual advice would send a guest to a node that is down. */
export function explainRefusal(error: CallError | undefined): CallError | undefined {
  const homes = networkStatus.value?.standsInFor ?? [];
  const away = homes.filter(({ isActive }) => isActive);
  if (error?.code === 'second-factor-required' && error.facts['why'] === 'network')
    return new Refusal(error, 'network', away);
  if (error?.code === 'provider-elsewhere' && away.length > 0) return new Refusal(error, 'provider', away);
  // A network that began as a pilot of two refuses an unknown passphrase with this reason.
  if (error?.reason === 'passphrase-upgrade' && away.length > 0) return new Refusal(error, 'unknown', away);
  if (error?.code !== 'open-failed' || homes.length === 0) return error;
  if (away.length > 0) return new Refusal(error, 'unknown', away);
  return error.reason === undefined ? new Refusal(error, 'returned', homes) : error;
}

class Refusal extends CallError {
  readonly #error: CallError;
  readonly #cause: Cause;
  readonly #names: { home: string };

  constructor(error: CallError, cause: Cause, homes: readonly GuestHome[]) {
    super({ code: error.code, facts: error.facts });
    this.#error = error;
    this.#cause = cause;
    this.#names = { home: listText(homes.map(({ name }) => name)) };
  }

  override get what(): string {
    return this.#cause === 'returned' ? this.#error.what : t(`stand-in.refused.${this.#cause}`, this.#names);
  }

  override get safe(): string {
    return this.#error.safe;
  }

  override get action(): string {
    return t(`stand-in.refused.${this.#cause}.action`, this.#names);
  }
}
