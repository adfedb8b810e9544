import { toHex } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { purposeOf } from '#client/clinical';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** A grant for research as its delegate sees it. Patients are pseudonyms here; ids are hex. */
export interface StudyShareRow {
  grant: string;
  patient: string;
  categories: string[];
  /** `YYYY-MM`, and `all` for what has no month. */
  months: string[];
  grantedAtMs: number;
  grantedHeight: number;
  expiresAtMs: number;
  /** `live`, or why it opens nothing any more. */
  state: 'live' | 'revoked' | 'expired' | 'unreadable';
  /** How many institutions must take part in every opening. */
  threshold: number;
}

export interface StudyView {
  /** Empty for grants whose purpose names no protocol. */
  protocol: string;
  title: string;
  /** v3-ActReason. */
  code: string;
  shared: StudyShareRow[];
}

/** Everything that was ever shared with this researcher, by study; live ones first. */
export async function listStudies(context: WorkerContext): Promise<StudyView[]> {
  const { client, options } = callerOf(context);
  const grants = await client.sharing.received(options);
  const rows = await Promise.all(grants.map((grant) => studyShareRow(client, grant, options)));
  const byStudy = Map.groupBy(rows, ({ code, protocol, title }) => `${code} ${protocol} ${title}`);
  const views = [...byStudy.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { code, protocol, title } = first;
    const shared = group
      .map(({ row }) => row)
      .toSorted((a, b) => rank(a) - rank(b) || b.grantedHeight - a.grantedHeight);
    return [{ code, protocol, title, shared }];
  });
  return views.toSorted((a, b) => (a.protocol < b.protocol ? -1 : 1));
}

const rank = ({ state }: StudyShareRow): number => (state === 'live' ? 0 : 1);

async function studyShareRow(client: PhrClient, grant: Grant, options: CallOptions) {
  const base = {
    grant: toHex(grant.id),
    patient: toHex(grant.patient),
    grantedAtMs: grant.timeMs,
    grantedHeight: grant.height,
    expiresAtMs: grant.expiresAtMs,
    threshold: grant.threshold,
  };
  const over =
    grant.revokedHeight === null ? (grant.expiresAtMs <= Date.now() ? 'expired' : undefined) : 'revoked';
  try {
    const { terms } = await client.sharing.open(grant.id, options);
    const names = terms.compartments.map(({ compartment: { name } }) => name);
    const purpose = purposeOf(terms.purpose);
    const row: StudyShareRow = {
      ...base,
      categories: [...new Set(names.map(({ category }) => category))],
      months: [...new Set(names.map(({ period }) => period))].toSorted(),
      state: over ?? 'live',
    };
    const { protocol = '', title = '' } = purpose?.study ?? {};
    return { row, code: purpose?.code ?? '', protocol, title };
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'record-invalid') throw error;
    const row: StudyShareRow = { ...base, categories: [], months: [], state: over ?? 'unreadable' };
    return { row, code: '', protocol: '', title: '' };
  }
}
