import { ServiceError } from '#node/services';
import { accountOf, replyJson, type RouteHandlers } from '../api/handler-types.ts';
import { MailError } from './smtp-client.ts';
import type { MailNotifier } from './mail-notifier.ts';

/** People's addresses, which outlast a mail server. */
export type KeptAddresses = Pick<MailNotifier, 'find' | 'forget'>;

/**
 * Handlers for a user's mail settings. The owner of the address is taken from the session, never from the
 * request.
 */
export function mailHandlers(
  notifier: () => MailNotifier | undefined,
  addresses: () => KeptAddresses | undefined,
) {
  const offered = (): MailNotifier => {
    const found = notifier();
    if (found === undefined) throw new ServiceError('not-found');
    return found;
  };
  return {
    'GET /mail': ({ actor }) => {
      const { address, topics = [] } = addresses()?.find(accountOf(actor).id) ?? {};
      return replyJson({
        isOffered: notifier() !== undefined,
        topics,
        ...(address !== undefined && { address }),
      });
    },
    'POST /mail': async ({ actor, body }) => {
      try {
        return replyJson({ isConfirmed: await offered().choose(accountOf(actor), body) });
      } catch (cause) {
        // Hide the cause from the user. The operator can find it in the log.
        throw cause instanceof MailError ? new ServiceError('unavailable', { what: 'mail' }) : cause;
      }
    },
    'POST /mail/confirmation': ({ actor, body }) =>
      replyJson({ isConfirmed: offered().confirm(accountOf(actor), body.code) }),
    'DELETE /mail': ({ actor }) => {
      addresses()?.forget(accountOf(actor).id);
      return { kind: 'none' };
    },
  } satisfies Partial<RouteHandlers>;
}
