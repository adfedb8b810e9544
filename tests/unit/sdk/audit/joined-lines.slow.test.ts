/** A reader's simultaneous openings share an audit line. Nothing else does, and no record goes unnamed. */
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { readAudit, readAuditCount, REPORT_RECORDS_MAX, RULES, RULES_KNOWN } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { AccessReports } from '../../../../client/sdk/records/audit/access-reports.ts';
import { openClinic, registerAndApprove, wearableReadings } from '../support/clinic.ts';

const KEYRINGS = { status: () => ({}) };

const hexIds = (hits) => hits.map(({ recordId }) => toHex(recordId)).toSorted();

/** Writes records for a patient. `newLines` returns her audit lines since Alice found them. */
async function chartOf({ network, alice }, owner, count) {
  const patient = owner.keys.id;
  const get = (key) => network.state.get(key);
  await owner.records.upload({ patient, records: wearableReadings(count) });
  const { hits } = await alice.records.search({ patient, categories: ['vital-signs'], keywords: '*' });
  expect(hits).toHaveLength(count);
  const from = readAuditCount(get, patient);
  const newLines = () =>
    Array.from({ length: readAuditCount(get, patient) - from }, (_, i) => {
      const { action, records } = readAudit(get, patient, from + i);
      return [action, ...records.map((id) => toHex(id)).toSorted()];
    });
  return { patient, hits, newLines };
}

it('names every record of overlapping openings, in as few lines as have room, for the right patient', async () => {
  const clinic = await openClinic();
  const { network, maria, alice, administrators } = clinic;
  const other = await registerAndApprove(network, 'other', 'patient');
  await administrators[0].care.assign(other.keys.id, alice.keys.id);
  await other.care.acceptAssignment(alice.keys.id);
  const long = await chartOf(clinic, maria, REPORT_RECORDS_MAX + 6);
  const short = await chartOf(clinic, other, 3);
  const openings = [long.hits.slice(0, 30), long.hits.slice(20, 60), short.hits, long.hits.slice(55)];
  await Promise.all(openings.map((hits) => alice.records.reopened(hits, {})));
  expect(long.newLines()).toEqual([
    ['open', ...hexIds(long.hits.slice(0, 60))],
    ['open', ...hexIds(long.hits.slice(55))],
  ]);
  expect(short.newLines()).toEqual([['open', ...hexIds(short.hits)]]);
});

describe.each([RULES.disclosures - 1, RULES_KNOWN])('under rules version %i', (rules) => {
  it('each of three simultaneous disclosures of a record keeps its line', async () => {
    const clinic = await openClinic(rules);
    const { patient, hits, newLines } = await chartOf(clinic, clinic.maria, 1);
    const disclose = (user) =>
      clinic.alice.records.disclosed({
        patient,
        records: [hits[0].recordId],
        recipient: { user, userId: user, client: 'app', purpose: 'TREAT' },
      });
    await Promise.all(['a', 'b', 'c'].map(disclose));
    expect(newLines()).toEqual(Array.from({ length: 3 }, () => ['open', ...hexIds(hits)]));
  });
});

it('joins no search, viewed chart, print or late line to an opening', async () => {
  const bodies = [];
  const submitAll = async (_, batch) => {
    await setImmediate();
    bodies.push(...batch);
    return batch.map(() => ({ status: 'fulfilled' }));
  };
  const connection = { submission: { submitAll }, keys: { id: Uint8Array.of(9) }, clock: Date };
  const reports = new AccessReports(connection, KEYRINGS);
  const patient = Uint8Array.of(1);
  const [a, b, c] = [2, 3, 4].map((n) => Uint8Array.of(n));
  const first = reports.commit([{ patient, records: [], action: 'export' }], {});
  // The other lines wait for the first one's block, and form one batch.
  await Promise.resolve();
  await Promise.all([
    first,
    reports.opened([{ patient, recordId: a }], {}),
    reports.viewed(patient, {}),
    reports.searched(patient, {}),
    reports.commit([{ patient, records: [c], action: 'print' }], {}),
    reports.commit([{ patient, records: [c], action: 'open', accessedAtMs: 5 }], {}),
    reports.opened([{ patient, recordId: b }], {}),
  ]);
  const lines = bodies.map(
    ({ action, records, accessedAtMs = '' }) => `${action} ${records} ${accessedAtMs}`,
  );
  expect(lines.toSorted()).toEqual(['export  ', 'open  ', 'open 2,3 ', 'open 4 5', 'print 4 ', 'search  ']);
});

it('fails every opening of a line that is not committed', async () => {
  const submitAll = () => Promise.reject(new ClientError('refused'));
  const connection = { submission: { submitAll }, keys: { id: Uint8Array.of(9) }, clock: Date };
  const reports = new AccessReports(connection, KEYRINGS);
  const open = (n) => reports.opened([{ patient: Uint8Array.of(1), recordId: Uint8Array.of(n) }], {});
  const outcomes = await Promise.allSettled([open(2), open(3)]);
  expect(outcomes.map(({ reason }) => reason?.code)).toEqual(['refused', 'refused']);
});
