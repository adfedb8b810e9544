import { equalBytes, toHex } from '#crypto';
import type { GrantRequest } from '#consensus/ledger';
import {
  ClientError,
  mapConcurrently,
  readableProfile,
  type ConsentBasis,
  type GivenShare,
} from '#client/sdk';
import { purposeOf, type Study } from '#client/clinical';
import { lookUpPeople } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { getIncomingRequest, isForReader, readRequestMessage } from '../sharing/incoming-requests.ts';
import { chartOf, ownChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { requestedStudy, splitStudyMessage } from '../sharing/study-request.ts';
import { shareRow, type ShareRow } from '../sharing/share-calls.ts';

/** A share as the patient sees it. */
export interface GrantRow extends ShareRow {
  delegateRole: string;
  issuerName: string;
  issuerRole: string;
  isOwn: boolean;
  study: Study | null;
  /** Set if the share comes from an accepted invitation, like those of the study's other managers. */
  invitation: { id: string; basis: ConsentBasis | undefined } | undefined;
}

export interface RequestRow {
  id: string;
  /** Hex id of the reader's ward; empty for a request about the reader. */
  ward: string;
  from: string;
  fromName: string;
  fromRole: string;
  /** The person who was asked instead; null if the user can answer the request. */
  asked: { id: string; name: string } | null;
  /** The requester's institution. */
  home: string;
  status: string;
  timeMs: number;
  height: number;
  grant: string;
}

export async function listGrants(context: WorkerContext, whose?: WriteTarget): Promise<GrantRow[]> {
  const chart = await requireWriteAccess(context, whose?.patient);
  return await grantRows(chart, await chartOf(chart).shares(chart.options));
}

export async function grantRows(
  { client, patient, options }: ChartAccess,
  all: readonly GivenShare[],
): Promise<GrantRow[]> {
  const ids = all.flatMap(({ delegate, issuer }) => [delegate, issuer]);
  const who = await lookUpPeople(client, ids, options);
  const studyOf = async ({ terms, request, delegate, state }: GivenShare): Promise<Study | null> => {
    const study = purposeOf(terms?.purpose ?? '')?.study ?? null;
    if (study || request === null || state !== 'running' || who(delegate).role !== 'researcher') return study;
    // Earlier releases did not record the study in the share, so take it from the request if the reader can
    // decrypt that.
    return await requestedStudy(client, toHex(request), options).catch(() => null);
  };
  const joined = all.some(({ terms }) => terms?.enrolment)
    ? await client.studies.joined(patient, options)
    : [];
  const invitations = new Map(
    joined.flatMap(({ request, basis, shares }) =>
      shares.map(({ grant }) => [toHex(grant), { id: toHex(request), basis }] as const),
    ),
  );
  return await mapConcurrently(all, async (share) => ({
    ...shareRow(share, who, client.keys.id),
    study: await studyOf(share),
    invitation: invitations.get(toHex(share.grant)),
    delegateRole: who(share.delegate).role,
    issuerName: who(share.issuer).name,
    issuerRole: who(share.issuer).role,
    isOwn: equalBytes(share.issuer, client.keys.id),
  }));
}

/** The newest access requests, including answered ones and those sent to the patient's doctors. */
export async function listPatientRequests(
  context: WorkerContext,
  { limit, patient }: WriteTarget & { limit: number },
): Promise<{ rows: RequestRow[]; older: number }> {
  const chart = await requireWriteAccess(context, patient);
  const newest = (direction: 'received' | 'about') =>
    chart.client.sharing.newestRequests(direction, { ...chart.options, limit, person: chart.patient });
  const [toHer, aboutHer] = await Promise.all([newest('received'), newest('about')]);
  // A guardian also receives requests about wards, which belong on the wards' pages.
  const hers = toHer.entries.filter((one) => equalBytes(one.patient, chart.patient));
  const toOthers = aboutHer.entries.filter(({ to }) => !equalBytes(to, chart.patient));
  const older = Math.max(toHer.older, aboutHer.older);
  return { rows: await requestRows(chart, [...hers, ...toOthers]), older };
}

async function requestRows(
  { client, patient, options }: ChartAccess,
  requested: readonly GrantRequest[],
): Promise<RequestRow[]> {
  const ids = requested.flatMap(({ from, to }) => (equalBytes(to, patient) ? [from] : [from, to]));
  const who = await lookUpPeople(client, ids, options);
  const rows = requested.map((request) => {
    const { id, from, to, status, timeMs, height, grant } = request;
    return {
      id: toHex(id),
      ward: equalBytes(request.patient, client.keys.id) ? '' : toHex(request.patient),
      from: toHex(from),
      fromName: who(from).name,
      fromRole: who(from).role,
      home: who(from).home,
      asked: isForReader(client, request) ? null : { id: toHex(to), name: who(to).name },
      status,
      timeMs,
      height,
      grant: grant === null ? '' : toHex(grant),
    };
  });
  return rows.toSorted((one, other) => other.timeMs - one.timeMs);
}

export async function getPatientRequest(
  context: WorkerContext,
  input: { id: string },
): Promise<
  RequestRow & ReturnType<typeof splitStudyMessage> & { isMessageSealed: boolean; speciality: string }
> {
  const chart = ownChartAccess(context);
  const { client, options } = chart;
  const found = await getIncomingRequest(client, input.id, options);
  const [row] = await requestRows(chart, [found]);
  if (row === undefined) throw new ClientError('not-found', { what: 'request' });
  const person = await client.people.find(found.from, options);
  const profile = person === undefined ? null : await readableProfile(client, person, options);
  const message = await readRequestMessage(client, found, options);
  return {
    ...row,
    ...splitStudyMessage(message ?? ''),
    isMessageSealed: message === null,
    speciality: profile?.speciality ?? '',
  };
}
