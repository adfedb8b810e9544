import { toHex } from '#crypto';
import { incompleteLists, receivedShares, type ReceivedShare } from '#client/sdk';
import { purposeOf } from '#client/clinical';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** A share for research as its delegate sees it. Patients are pseudonyms here; ids are hex. */
export interface StudyShareRow {
  grant: string;
  patient: string;
  categories: string[];
  /** `YYYY-MM`, and `all` for undated records. */
  months: string[];
  /** The lists (allergies, medication, problems) that may have current entries outside the shared months. */
  incompleteLists: string[];
  grantedAtMs: number;
  grantedHeight: number;
  expiresAtMs: number;
  /** `live`, or the reason why it no longer gives access. */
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
  /** Set for the shares whose study is unknown, because their terms are missing. */
  gap: ReceivedShare['gap'];
  shared: StudyShareRow[];
}

/** All shares that this researcher has ever received, grouped by study, with active ones first. */
export async function listStudies(context: WorkerContext): Promise<StudyView[]> {
  const { client, options } = callerOf(context);
  const rows = (await receivedShares(client, options)).map(studyShareRow);
  const byStudy = Map.groupBy(
    rows,
    ({ code, protocol, title, gap }) => `${gap} ${code} ${protocol} ${title}`,
  );
  const views = [...byStudy.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { code, protocol, title, gap } = first;
    const shared = group
      .map(({ row }) => row)
      .toSorted((a, b) => rank(a) - rank(b) || b.grantedHeight - a.grantedHeight);
    return [{ code, protocol, title, gap, shared }];
  });
  return views.toSorted((a, b) => (a.protocol < b.protocol ? -1 : 1));
}

const rank = ({ state }: StudyShareRow): number => (state === 'live' ? 0 : 1);

const STATES = {
  running: 'live',
  over: 'expired',
  revoked: 'revoked',
  'keys-changed': 'unreadable',
} as const;

function studyShareRow(share: ReceivedShare): Omit<StudyView, 'shared'> & { row: StudyShareRow } {
  const { grant, terms } = share;
  const names = terms?.compartments.map(({ compartment: { name } }) => name) ?? [];
  const state = STATES[share.state];
  const row: StudyShareRow = {
    grant: toHex(grant.id),
    patient: toHex(grant.patient),
    categories: [...new Set(names.map(({ category }) => category))],
    months: [...new Set(names.map(({ period }) => period))].toSorted(),
    incompleteLists: state === 'live' ? incompleteLists(share, Date.now()) : [],
    grantedAtMs: grant.timeMs,
    grantedHeight: grant.height,
    expiresAtMs: grant.expiresAtMs,
    state: state === 'live' && terms === undefined ? 'unreadable' : state,
    threshold: grant.threshold,
  };
  const purpose = purposeOf(terms?.purpose ?? '');
  const { protocol = '', title = '' } = purpose?.study ?? {};
  return { row, code: purpose?.code ?? '', protocol, title, gap: share.gap };
}
