/**
 * The audit line that says that a person opened a chart, which an application otherwise also reads by itself. Each
 * form is one that every version of the rules accepts, and that no other call of any release writes:
 * - a key holder reports an opening that names no record;
 * - a delegate requests one record, with a purpose whose salt is the grant's id. Every other salt is random.
 *
 * A key holder's line may also say which part was shown, in the sealed field for a disclosure's recipient. A list of
 * patients reports a search with such a note, because nobody opened the chart.
 *
 * The absence of such a line proves nothing.
 */
import { equalBytes, toHex } from '#crypto';
import { readAccess, stateKeys, type AuditLine } from '#consensus/ledger';
import { purposeCommitment } from '../../keys/sealed-note.ts';
import type { NetworkClient } from '../../network/network-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Disclosure } from './access-reports.ts';
import type { DisclosureRecipient } from './recipients.ts';

/** The stored name of each part, which exports and earlier releases show as the program that got the data. */
const PART_NAMES = {
  emergency: 'Emergency summary',
  results: 'Results to review',
  messages: 'Messages',
  list: 'List of patients',
} as const;

/** What a person was shown, if not the chart itself. @internal */
export type ViewedPart = keyof typeof PART_NAMES;

const noteOf = (part: ViewedPart): DisclosureRecipient => ({
  user: '',
  userId: '',
  client: PART_NAMES[part],
  purpose: '',
});

/** The part that a line's recipient stands for; undefined for a server's client. @internal */
export function viewedPartOf(recipient: DisclosureRecipient | undefined): ViewedPart | undefined {
  if (recipient?.user !== '' || recipient.userId !== '') return undefined;
  return (Object.keys(PART_NAMES) as ViewedPart[]).find((part) => PART_NAMES[part] === recipient.client);
}

/** Whether a recall list wrote this line. No other search names records. @internal */
export const isRecallLine = ({ kind, action, records }: Omit<Access, 'transaction'>): boolean =>
  kind === 'access.report' && action === 'search' && records.length > 0;

interface ChartView {
  readonly patient: Uint8Array;
  readonly part?: ViewedPart | undefined;
  /** For a delegate: a share, and a record that he has just opened through it. */
  readonly shared?: { readonly grant: Uint8Array; readonly record: Uint8Array } | undefined;
}

const viewPurpose = (grant: Uint8Array): Uint8Array => purposeCommitment(grant, 'chart viewed');

/** Call it only when a person has the chart on screen. @internal */
export async function reportChartView(
  client: NetworkClient & {
    readonly records: {
      viewed(patient: Uint8Array, options: CallOptions, note?: DisclosureRecipient): Promise<void>;
      disclosed(disclosure: Disclosure, options: CallOptions): Promise<void>;
    };
  },
  { patient, part, shared }: ChartView,
  options: CallOptions,
): Promise<void> {
  if (part === 'list')
    return await client.records.disclosed({ patient, records: [], recipient: noteOf(part) }, options);
  if (shared === undefined) return await client.records.viewed(patient, options, part && noteOf(part));
  const { grant, record } = shared;
  const items = [{ record, slot: 0, rekey: 0 }];
  await client.submit('access.request', { grant, items, purpose: viewPurpose(grant) }, options);
}

/** An audit line, or an event of the ledger. */
interface Access extends Pick<AuditLine, 'transaction'> {
  readonly kind: string;
  readonly action: string | null;
  readonly records: { readonly length: number };
}

/** The hex ids of the transactions among these lines which say that a person opened the chart. @internal */
export async function findChartViews(
  client: NetworkClient,
  lines: readonly Access[],
  options: CallOptions,
): Promise<Set<string>> {
  const reported = lines.filter(
    ({ kind, action, records }) => kind === 'access.report' && action === 'open' && records.length === 0,
  );
  const single = lines.filter(({ kind, records }) => kind === 'access.request' && records.length === 1);
  const keys = single.map(({ transaction }) => stateKeys.access(transaction));
  const proven = keys.length === 0 ? undefined : await client.read(keys, options);
  const requested = single.filter(({ transaction }) => {
    const access = proven && readAccess(proven.get, transaction);
    return access !== undefined && equalBytes(access.purpose, viewPurpose(access.grant));
  });
  return new Set([...reported, ...requested].map(({ transaction }) => toHex(transaction)));
}
