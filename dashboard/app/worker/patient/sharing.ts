import { equalBytes, toHex } from '#crypto';
import { readPerson, stateKeys, type GrantRequest } from '#consensus/ledger';
import { ClientError, mapConcurrently } from '#client/sdk';
import type { Study } from '#client/clinical';
import { institutionDisplayName, lookUpNames, parseHexId, readableProfile } from '../directory.ts';
import { grantAndRecordShare, type ShareInput } from '../sharing/grant-share.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { getIncomingRequest } from '../sharing/incoming-requests.ts';
import { ownChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { requestedStudy, splitStudyMessage } from '../sharing/study-request.ts';
import {
  groupGrantsIntoShares,
  loadRecordedTerms,
  revokeShare,
  type GivenShare,
} from '../sharing/given-shares.ts';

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

export async function listGrants(context: WorkerContext): Promise<GrantRow[]> {
  const chart = ownChartAccess(context);
  const { client, patient, options } = chart;
  const [all, running, terms] = await Promise.all([
    client.sharing.grantsOf(patient, options),
    client.sharing.running(patient, options),
    loadRecordedTerms(chart),
  ]);
  const ids = all.flatMap(({ delegate, issuer }) => [toHex(delegate), toHex(issuer)]);
  const [names, roles] = await Promise.all([lookUpNames(client, ids, options), rolesOf(chart, ids)]);
  const studyOf = async ({ id, delegate, state }: GivenShare): Promise<Study | null> => {
    if (state !== 'running' || roles.get(delegate) !== 'researcher') return null;
    const asked = all.find((one) => toHex(one.id) === id)?.request ?? null;
    // A share is listed, and can be taken back, also when its request went to a doctor or can not be read.
    return asked === null ? null : await requestedStudy(client, toHex(asked), options).catch(() => null);
  };
  const rows = await mapConcurrently(groupGrantsIntoShares(all, terms, names, running), async (share) => ({
    ...share,
    study: await studyOf(share),
    delegateRole: roles.get(share.delegate) ?? '',
    issuerName: names.get(share.issuer) ?? '',
    isOwn: share.issuer === toHex(patient),
  }));
  return rows.toSorted((a, b) => b.createdMs - a.createdMs);
}

async function rolesOf(
  { client, options }: ChartAccess,
  ids: readonly string[],
): Promise<Map<string, string>> {
  const distinct = [...new Set(ids)];
  const people = await Promise.all(distinct.map((id) => client.people.find(parseHexId(id), options)));
  return new Map(distinct.map((id, i) => [id, people[i]?.role ?? '']));
}

/** Signs a grant, and puts a copy of its terms into the patient's own record, where the sharing list finds it. */
export async function createShare(
  context: WorkerContext,
  input: ShareInput,
): Promise<{ grant: string; height: number; isOnRecord: boolean }> {
  return grantAndRecordShare(ownChartAccess(context), input);
}

export async function revokePatientShare(
  context: WorkerContext,
  input: { grant: string },
): Promise<{ height: number }> {
  return revokeShare(ownChartAccess(context), input.grant);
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
  const [names, { get }] = await Promise.all([
    lookUpNames(
      client,
      requested.flatMap(({ from, to }) => (equalBytes(to, patient) ? [from] : [from, to])).map(toHex),
      options,
    ),
    client.read(
      requested.map(({ from }) => stateKeys.person(from)),
      options,
    ),
  ]);
  const rows = requested.map((request) => {
    const person = readPerson(get, request.from);
    const to = toHex(request.to);
    return {
      ...requestRow(request),
      asked: to === toHex(patient) ? null : { id: to, name: names.get(to) ?? '' },
      fromName: names.get(toHex(request.from)) ?? '',
      fromRole: person?.role ?? '',
      home: person === undefined ? '' : institutionDisplayName(client, person.home),
    };
  });
  return rows.toSorted((one, other) => other.timeMs - one.timeMs);
}

const requestRow = ({ id, from, status, timeMs, height, grant }: GrantRequest) => ({
  id: toHex(id),
  from: toHex(from),
  status,
  timeMs,
  height,
  grant: grant === null ? '' : toHex(grant),
});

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

export async function refuseRequestAsPatient(
  context: WorkerContext,
  input: { id: string; reason: string },
): Promise<{ height: number }> {
  const { client, options } = ownChartAccess(context);
  const found = await getIncomingRequest(client, input.id, options);
  if (input.reason.trim() === '') throw new ClientError('input-invalid', { what: 'reason' });
  const { height } = await client.sharing.refuseRequest(found, input.reason.trim(), options);
  return { height };
}
