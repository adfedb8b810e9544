import { equalBytes, toHex } from '#crypto';
import { readPerson, stateKeys } from '#consensus/ledger';
import type { GrantRequest } from '#consensus/ledger';
import { ClientError, mapConcurrently } from '#client/sdk';
import type { Study } from '#client/clinical';
import { idOf, institutionName, namesOf, profileOf } from '../directory.ts';
import { grantOnRecord } from '../sharing/grant-share.ts';
import type { ShareInput } from '../sharing/grant-share.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { requestToMe } from '../sharing/incoming-requests.ts';
import { selfOf } from '../record/chart-access.ts';
import type { Self } from '../record/chart-access.ts';
import { studyAndMessage, studyAskedIn } from '../sharing/study-request.ts';
import { revokeShare, sharesIn, termsOnRecord } from '../sharing/given-shares.ts';
import type { GivenShare } from '../sharing/given-shares.ts';

/** A grant as the patient sees it. What was granted is known where a copy of it lies in her record. */
export interface GrantLine extends GivenShare {
  delegateRole: string;
  issuerName: string;
  isOwn: boolean;
  /** Known of a running share with a researcher that answered a request to the reader. */
  study: Study | null;
}

export interface RequestLine {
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

export async function grants(context: WorkerContext): Promise<GrantLine[]> {
  const self = selfOf(context);
  const { client, patient, options } = self;
  const [all, running, terms] = await Promise.all([
    client.sharing.grantsOf(patient, options),
    client.sharing.running(patient, options),
    termsOnRecord(self),
  ]);
  const ids = all.flatMap(({ delegate, issuer }) => [toHex(delegate), toHex(issuer)]);
  const [names, roles] = await Promise.all([namesOf(client, ids, options), rolesOf(self, ids)]);
  const studyOf = async ({ id, delegate, state }: GivenShare): Promise<Study | null> => {
    if (state !== 'running' || roles.get(delegate) !== 'researcher') return null;
    const asked = all.find((one) => toHex(one.id) === id)?.request ?? null;
    // A share is listed, and can be taken back, also when its request went to a doctor or can not be read.
    return asked === null ? null : await studyAskedIn(client, toHex(asked), options).catch(() => null);
  };
  const lines = await mapConcurrently(sharesIn(all, terms, names, running), async (share) => ({
    ...share,
    study: await studyOf(share),
    delegateRole: roles.get(share.delegate) ?? '',
    issuerName: names.get(share.issuer) ?? '',
    isOwn: share.issuer === toHex(patient),
  }));
  return lines.toSorted((a, b) => b.createdMs - a.createdMs);
}

async function rolesOf({ client, options }: Self, ids: readonly string[]): Promise<Map<string, string>> {
  const distinct = [...new Set(ids)];
  const people = await Promise.all(distinct.map((id) => client.people.find(idOf(id), options)));
  return new Map(distinct.map((id, i) => [id, people[i]?.role ?? '']));
}

/** Signs a grant, and puts a copy of its terms into the patient's own record, where the sharing list finds it. */
export async function share(
  context: WorkerContext,
  input: ShareInput,
): Promise<{ grant: string; height: number; isOnRecord: boolean }> {
  return grantOnRecord(selfOf(context), input);
}

export async function revoke(context: WorkerContext, input: { grant: string }): Promise<{ height: number }> {
  return revokeShare(selfOf(context), input.grant);
}

/** The newest requests to see something, answered ones too, and those that went to her doctors. */
export async function requests(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<{ lines: RequestLine[]; older: number }> {
  const self = selfOf(context);
  const newest = (way: 'received' | 'about') =>
    self.client.sharing.newestRequests(way, { ...self.options, limit });
  const [toHer, aboutHer] = await Promise.all([newest('received'), newest('about')]);
  const toOthers = aboutHer.entries.filter(({ to }) => !equalBytes(to, self.patient));
  const older = Math.max(toHer.older, aboutHer.older);
  return { lines: await linesOf(self, [...toHer.entries, ...toOthers]), older };
}

async function linesOf(
  { client, patient, options }: Self,
  requested: readonly GrantRequest[],
): Promise<RequestLine[]> {
  const [names, { get }] = await Promise.all([
    namesOf(
      client,
      requested.flatMap(({ from, to }) => (equalBytes(to, patient) ? [from] : [from, to])).map(toHex),
      options,
    ),
    client.read(
      requested.map(({ from }) => stateKeys.person(from)),
      options,
    ),
  ]);
  const lines = requested.map((request) => {
    const person = readPerson(get, request.from);
    const to = toHex(request.to);
    return {
      ...requestLine(request),
      asked: to === toHex(patient) ? null : { id: to, name: names.get(to) ?? '' },
      fromName: names.get(toHex(request.from)) ?? '',
      fromRole: person?.role ?? '',
      home: person === undefined ? '' : institutionName(client, person.home),
    };
  });
  return lines.toSorted((one, other) => other.timeMs - one.timeMs);
}

const requestLine = ({ id, from, status, timeMs, height, grant }: GrantRequest) => ({
  id: toHex(id),
  from: toHex(from),
  status,
  timeMs,
  height,
  grant: grant === null ? '' : toHex(grant),
});

export async function request(
  context: WorkerContext,
  input: { id: string },
): Promise<RequestLine & { study: Study | null; message: string; speciality: string }> {
  const self = selfOf(context);
  const { client, options } = self;
  const found = await requestToMe(client, input.id, options);
  const [line] = await linesOf(self, [found]);
  if (line === undefined) throw new ClientError('not-found', { what: 'request' });
  const person = await client.people.find(found.from, options);
  const profile = person === undefined ? null : await profileOf(client, person, options);
  return {
    ...line,
    ...studyAndMessage((await client.sharing.message(found, options)) ?? ''),
    speciality: profile?.speciality ?? '',
  };
}

export async function refuse(
  context: WorkerContext,
  input: { id: string; reason: string },
): Promise<{ height: number }> {
  const { client, options } = selfOf(context);
  const found = await requestToMe(client, input.id, options);
  if (input.reason.trim() === '') throw new ClientError('input-invalid', { what: 'reason' });
  const { height } = await client.sharing.refuseRequest(found, input.reason.trim(), options);
  return { height };
}
