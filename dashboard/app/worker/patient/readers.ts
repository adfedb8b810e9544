/** Who has opened a patient's record, from her whole access history. She and an auditor get the same list. */
import { toHex } from '#crypto';
import { findChartViews, viewedPartOf, type NumberedAuditLine } from '#client/sdk';
import type { ChartAccess } from '../record/chart-access.ts';
import { isReading, VISIT_MS } from './visits.ts';

export interface Reader {
  readonly id: Uint8Array;
  /** The newest line which says that a person looked. Without one, the reader's newest line. */
  line: NumberedAuditLine;
  isView: boolean;
  /** The number of visits in which a person looked. */
  visits: number;
}

/**
 * Lists the readers who looked first, and each kind by its newest line.
 * @param hasKeys whether the caller can open the sealed names of a server's users, who then count separately
 */
export async function findReaders(chart: ChartAccess, { hasKeys }: { hasKeys: boolean }): Promise<Reader[]> {
  const { client, patient, options } = chart;
  const lines = (await client.audit.whoHasSeen(patient, options)).lines.filter(
    ({ kind }) => kind.startsWith('access.') || kind === 'emergency.countersign',
  );
  const [views, recipients] = await Promise.all([
    findChartViews(client, lines, options),
    hasKeys ? client.audit.recipients(patient, lines, options) : [],
  ]);
  const readers = new Map<string, Reader>();
  for (const [i, line] of lines.entries()) {
    // An emergency that is served from a deposit leaves no line but its approval.
    const isApproval = line.kind === 'emergency.countersign';
    const id = (isApproval ? line.subject : null) ?? line.actor;
    const recipient = viewedPartOf(recipients[i]) ? undefined : recipients[i];
    const name = JSON.stringify([toHex(id), recipient?.userId, recipient?.user, recipient?.client]);
    const isView = views.has(toHex(line.transaction));
    const isPersonal =
      isView ||
      Boolean(recipient?.user) ||
      !(isApproval || isReading({ ...line, action: line.action ?? '' }));
    const last = readers.get(name);
    const visits = last?.visits ?? 0;
    if (!isPersonal && visits > 0) continue;
    const isNew = isPersonal && (visits === 0 || line.timeMs - (last?.line.timeMs ?? 0) >= VISIT_MS);
    readers.set(name, { id, line, isView, visits: visits + Number(isNew) });
  }
  return [...readers.values()]
    .filter(({ id }) => toHex(id) !== toHex(patient))
    .toSorted((a, b) => Math.sign(b.visits) - Math.sign(a.visits) || b.line.position - a.line.position);
}
