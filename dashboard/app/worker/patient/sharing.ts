import { equalBytes, toHex } from '#crypto';
import type { GrantRequest } from '#consensus/ledger';
import { ClientError, mapConcurrently } from '#client/sdk';
import type { Study } from '#client/clinical';
import { lookUpPeople, readableProfile } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { getIncomingRequest } from '../sharing/incoming-requests.ts';
import { ownChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { requestedStudy, splitStudyMessage } from '../sharing/study-request.ts';
import { groupGrantsIntoShares, loadRecordedTerms, type GivenShare } from '../sharing/given-shares.ts';

/** A grant as the patient sees it. What was granted is known where a copy of it lies in her record. */
export interface GrantRow extends GivenShare {
  delegateRole: string;
  issuerName: string;
  isOwn: boolean;
  /** Known of a running share with a researcher that answered a request to the reader. */
  study: Study | null;
}

export interface RequestRow {
  id: string;
  from: string;
  fromName: string;
  fromRole: string;
  /** Who was asked in her place; null when she was herself. */
  asked: { id: string; name: string } | null;
  /** Institution of who asks. */
  home: string;
  status: string;
  timeMs: number;
  height: number;
  grant: string;
}

export async function listGrants(context: WorkerContext, whose?: WriteTarget): Promise<GrantRow[]> {
  const chart = await requireWriteAccess(context, whose?.patient);
  const { client, patient, options } = chart;
  const [all, running, terms] = await Promise.all([
    client.sharing.grantsOf(patient, options),
    client.sharing.running(patient, options),
    loadRecordedTerms(chart),
  ]);
  const ids = all.flatMap(({ delegate, issuer }) => [delegate, issuer]);
  const who = await lookUpPeople(client, ids, options);
  const studyOf = async ({ id, delegate, state }: GivenShare): Promise<Study | null> => {
    if (state !== 'running' || who(delegate).role !== 'researcher') return null;
    const asked = all.find((one) => toHex(one.id) === id)?.request ?? null;
    // A share is listed, and can be taken back, also when its request went to a doctor or can not be read.
    return asked === null ? null : await requestedStudy(client, toHex(asked), options).catch(() => null);
  };
  const rows = await mapConcurrently(groupGrantsIntoShares(all, terms, who, running), async (share) => ({
    ...share,
    study: await studyOf(share),
    delegateRole: who(share.delegate).role,
    issuerName: who(share.issuer).name,
    isOwn: share.issuer === toHex(client.keys.id),
  }));
  return rows.toSorted((a, b) => b.createdMs - a.createdMs);
}

/** The newest requests to see something, answered ones too, and those that went to her doctors. */
export async function listPatientRequests(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<{ rows: RequestRow[]; older: number }> {
  const chart = ownChartAccess(context);
  const newest = (direction: 'received' | 'about') =>
    chart.client.sharing.newestRequests(direction, { ...chart.options, limit });
  const [toHer, aboutHer] = await Promise.all([newest('received'), newest('about')]);
  const toOthers = aboutHer.entries.filter(({ to }) => !equalBytes(to, chart.patient));
  const older = Math.max(toHer.older, aboutHer.older);
  return { rows: await requestRows(chart, [...toHer.entries, ...toOthers]), older };
}

async function requestRows(
  { client, patient, options }: ChartAccess,
  requested: readonly GrantRequest[],
): Promise<RequestRow[]> {
  const ids = requested.flatMap(({ from, to }) => (equalBytes(to, patient) ? [from] : [from, to]));
  const who = await lookUpPeople(client, ids, options);
  const rows = requested.map(({ id, from, to, status, timeMs, height, grant }) => ({
    id: toHex(id),
    from: toHex(from),
    fromName: who(from).name,
    fromRole: who(from).role,
    home: who(from).home,
    asked: equalBytes(to, patient) ? null : { id: toHex(to), name: who(to).name },
    status,
    timeMs,
    height,
    grant: grant === null ? '' : toHex(grant),
  }));
  return rows.toSorted((one, other) => other.timeMs - one.timeMs);
}

export async function getPatientRequest(
  context: WorkerContext,
  input: { id: string },
): Promise<RequestRow & { study: Study | null; message: string; speciality: string }> {
  const chart = ownChartAccess(context);
  const { client, options } = chart;
  const found = await getIncomingRequest(client, input.id, options);
  const [row] = await requestRows(chart, [found]);
  if (row === undefined) throw new ClientError('not-found', { what: 'request' });
  const person = await client.people.find(found.from, options);
  const profile = person === undefined ? null : await readableProfile(client, person, options);
  return {
    ...row,
    ...splitStudyMessage((await client.sharing.message(found, options)) ?? ''),
    speciality: profile?.speciality ?? '',
  };
}
