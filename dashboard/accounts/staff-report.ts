/** Tells the node's operator, through `phr doctor`, whom a required second factor stops, and whom no alert email reaches. */
import { setImmediate as yieldToRequests } from 'node:timers/promises';
import { MINUTE_MS } from '#base';
import { CryptoError, toHex, utf8 } from '#crypto';
import { STAFF_REPORT_ACCOUNTS_MAX, STAFF_REPORT_CONTEXT, type StaffReport } from '#node/api';
import { ServiceError, type Clock, type LedgerAccount, type NodeServices } from '#node/services';
import { catchingUp, mayLackCredentials } from '../api/catching-up.ts';
import { decodeBase64Field, replyJson, type RouteHandlers } from '../api/handler-types.ts';
import type { MailNotifier } from '../mail/mail-notifier.ts';
import type { StaffOptions } from '../options.ts';
import { isStaff, mayHoldSession } from '../security/authorize.ts';
import { configuredStage } from './second-factor.ts';
import type { WrapStore } from './wrap-store.ts';

const REQUEST_AGE_MS_MAX = MINUTE_MS;
const ACCOUNTS_AT_ONCE = 1_000;

interface StaffReportDeps {
  services: Pick<
    NodeServices,
    'account' | 'lag' | 'ownStaff' | 'selfSealer' | 'staffPolicies' | 'standInFeed' | 'status'
  >;
  staff: StaffOptions | undefined;
  wraps: WrapStore;
  notifier: () => Pick<MailNotifier, 'find'> | undefined;
  clock: Pick<Clock, 'now'>;
}

export const staffReportHandlers = (deps: StaffReportDeps) =>
  ({
    'POST /staff/report': async ({ body, signal }) => {
      if (!isFromOperator(deps, decodeBase64Field(body.request, 'request')))
        throw new ServiceError('forbidden');
      if (mayLackCredentials(deps.services)) throw catchingUp();
      const [staff, members, checked] = await Promise.all([
        staffWithoutPasskey(deps, signal),
        deps.services.staffPolicies.exchange(),
        deps.services.standInFeed.check(),
      ]);
      const { standIn } = deps.services.status();
      const unlinked = staff.filter(({ login }) => typeof login !== 'string');
      return replyJson({
        secondFactor: configuredStage(deps),
        passphraseOnly: unlinked.length,
        accounts: unlinked
          .slice(0, STAFF_REPORT_ACCOUNTS_MAX)
          .map(({ id, role }) => ({ id: toHex(id), role })),
        linkedOnly: staff.length - unlinked.length,
        ...unmailedDoctors(deps),
        members,
        ...(standIn && { standIn: { ...standIn, ...checked } }),
      } satisfies StaffReport);
    },
  }) satisfies Partial<RouteHandlers>;

function unmailedDoctors({ services, notifier }: StaffReportDeps): Pick<StaffReport, 'unmailed'> {
  const mail = notifier();
  const staff = mail && services.ownStaff();
  if (mail === undefined || staff === undefined) return {};
  const doctors = staff.filter((id) => {
    const account = services.account(id);
    // For staff, the topic `emergency` means urgent values.
    return (
      account?.role === 'doctor' && account.state === 'active' && !mail.find(id)?.topics.includes('emergency')
    );
  });
  const accounts = doctors.slice(0, STAFF_REPORT_ACCOUNTS_MAX).map((id) => toHex(id));
  return { unmailed: { count: doctors.length, accounts } };
}

/** Whether the holder of the node's key has just made this request. */
function isFromOperator({ services, clock }: StaffReportDeps, request: Uint8Array): boolean {
  try {
    const time = services.selfSealer.open(utf8(STAFF_REPORT_CONTEXT), request, 'current');
    return Math.abs(clock.now() - Number(new TextDecoder().decode(time))) <= REQUEST_AGE_MS_MAX;
  } catch (error) {
    if (error instanceof CryptoError) return false;
    throw error;
  }
}

async function staffWithoutPasskey(
  { services, wraps }: StaffReportDeps,
  signal: AbortSignal,
): Promise<LedgerAccount[]> {
  const staff: LedgerAccount[] = [];
  for (let after: Uint8Array | undefined = new Uint8Array(); after !== undefined;) {
    const people = wraps.listWithoutPasskey(after, ACCOUNTS_AT_ONCE);
    const accounts = people.flatMap((id) => services.account(id) ?? []);
    staff.push(...accounts.filter((account) => isStaff(account) && mayHoldSession(account)));
    after = people[ACCOUNTS_AT_ONCE - 1];
    await yieldToRequests(undefined, { signal });
  }
  return staff;
}
