/**
 * A mock of another hospital's FHIR server. It serves one fixed Bulk Data export of fictional data on
 * loopback, without authentication.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { CLINIC_PEOPLE, clinicIdentifier } from '../scenario/clinic-people.ts';
import { NUMBER_SYSTEM, WARD } from './layout.ts';

const TRANSACTION_TIME = '2026-01-01T00:00:00Z';
/** One patient who is in the ward's care, and one who is not. */
const PEOPLE = CLINIC_PEOPLE.filter(
  ({ account }) => account === WARD.patients[0] || account === 'mei-tanaka',
);

const RESOURCES: Readonly<Record<string, readonly object[]>> = {
  Patient: PEOPLE.map((person, i) => ({
    id: `p${i}`,
    identifier: [{ system: NUMBER_SYSTEM, value: clinicIdentifier(person) }],
    name: [{ family: person.family, given: [person.given] }],
    birthDate: person.birthDate,
  })),
  Immunization: PEOPLE.map((_, i) => ({
    id: `i${i}`,
    status: 'completed',
    vaccineCode: { text: 'Tick-borne encephalitis vaccine' },
    patient: { reference: `Patient/p${i}` },
    occurrenceDateTime: '2025-04-14',
  })),
};

export async function startBulkSource(base: string): Promise<void> {
  const manifest = (types: readonly string[]): string =>
    JSON.stringify({
      transactionTime: TRANSACTION_TIME,
      request: `${base}/Patient/$export`,
      requiresAccessToken: false,
      output: types.map((type) => ({ type, url: `${base}/${type}.ndjson` })),
      error: [],
    });
  const files = new Map([
    ['all.json', manifest(Object.keys(RESOURCES))],
    ['changes.json', manifest([])],
  ]);
  for (const [resourceType, resources] of Object.entries(RESOURCES))
    files.set(
      `${resourceType}.ndjson`,
      resources.map((one) => `${JSON.stringify({ resourceType, ...one })}\n`).join(''),
    );
  const server = createServer(({ url = '' }, response) => {
    const [path = '', query] = url.replace('/fhir/', '').split('?');
    const isCurrent =
      Date.parse(new URLSearchParams(query).get('_since') ?? '') >= Date.parse(TRANSACTION_TIME);
    const type = path.endsWith('.ndjson') ? 'application/fhir+ndjson' : 'application/json';
    if (path === 'Patient/$export')
      response.writeHead(202, { 'content-location': `${base}/${isCurrent ? 'changes' : 'all'}.json` }).end();
    else response.writeHead(files.has(path) ? 200 : 404, { 'content-type': type }).end(files.get(path));
  });
  await once(server.listen(Number(new URL(base).port), '127.0.0.1'), 'listening');
}
