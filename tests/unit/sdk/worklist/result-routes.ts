/** Sends a result by each route, and says where it ends up on a doctor's worklist. */
import { toHex } from '#crypto';
import { CATEGORIES, parseResource, type Resource } from '#client/clinical';
import { blobSource, resourceRecord } from '#client/sdk';
import type { World } from '../../../sim/lifetimes/world.ts';
import { hl7Time, openHospital } from '../support/hospital.ts';
import { blankDevice } from './support.ts';

export const ROUTES = ['HL7', 'FHIR', 'pull', 'file', 'createResource', 'upload'] as const;
export type Route = (typeof ROUTES)[number];
/** From the most conspicuous to the least. */
const OUTCOMES = ['urgent', 'marked', 'listed', 'none'] as const;
export type Outcome = (typeof OUTCOMES)[number];

/** One fact, as a FHIR resource and as the segments of an HL7 message. */
export interface Fact {
  fhir(date: string): object;
  hl7?(date: string): string[];
}

/** A number with the digits that a laboratory wrote. */
const exact = (digits: string): unknown =>
  (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(digits);

const isNumber = (text: string): boolean => /^\d+(\.\d+)?$/.test(text);

/** @param range two bounds, or a text */
export function result(
  [code, name]: readonly [string, string],
  value: string,
  unit: string,
  range: string | readonly [string, string],
  flag = '',
): Fact {
  const bound = (digits: string) => ({ value: exact(digits), unit });
  const written = typeof range === 'string' ? range : range.join('-');
  return {
    fhir: (date) => ({
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ code: 'laboratory' }] }],
      code: { coding: [{ system: 'http://loinc.org', code, display: name }] },
      effectiveDateTime: date,
      ...(isNumber(value) ? { valueQuantity: bound(value) } : { valueString: value }),
      ...(flag && { interpretation: [{ coding: [{ code: flag }] }] }),
      ...(written && {
        referenceRange: [
          typeof range === 'string' ? { text: range } : { low: bound(range[0]), high: bound(range[1]) },
        ],
      }),
    }),
    hl7: (date) => [
      `OBR|||A${hl7Time(date)}|P^Panel|||${hl7Time(date)}`,
      `OBX|1|${isNumber(value) ? 'NM' : 'ST'}|${code}^${name}^LN||${value}|${unit}|${written}|${flag}|||F`,
    ],
  };
}

/** A report in words. @param section OBR-24 */
export const report = (category: object | undefined, section: string, conclusion: string): Fact => ({
  fhir: (date) => ({
    resourceType: 'DiagnosticReport',
    status: 'final',
    ...(category && { category: [category] }),
    code: { text: 'Report' },
    effectiveDateTime: date,
    conclusion,
  }),
  hl7: (date) => [
    `OBR|||A${hl7Time(date)}|R^Report|||${hl7Time(date)}${'|'.repeat(17)}${section}|F`,
    `OBX|1|TX|IMP^Impression^L||${conclusion}||||||F`,
  ],
});

/** The same fact with other members, for the routes that take FHIR. */
export const changed = (fact: Fact, members: object): Fact => ({
  fhir: (date) => ({ ...fact.fhir(date), ...members }),
});

export async function openRoutes(world: World) {
  const profile = { given: 'pat', family: 'Example', birthDate: '1961-04-12' };
  const team = await world.team('practice');
  const { patient } = await (await world.as('desk')).cards.enrol({ profile, team, emergency: true });
  world.people.set('pat', { id: patient, home: 0 });
  const gp = await world.as('gp');
  const hospital = await openHospital(gp, patient);
  const startMs = Math.floor(world.now / 1000) * 1000;
  /** A fact is recognised by its time. */
  const names = new Map<number, string>();

  const send = async (route: Route, facts: Readonly<Record<string, Fact>>): Promise<void> => {
    const sendable = Object.entries(facts).filter(([, fact]) => route !== 'HL7' || fact.hl7);
    const dated = sendable.map(([name, fact]) => {
      const timeMs = startMs - (names.size + 1) * 60_000;
      names.set(timeMs, name);
      return { date: new Date(timeMs).toISOString(), fact };
    });
    const resources = dated.map(
      ({ date, fact }) =>
        ({ ...fact.fhir(date), id: hl7Time(date), subject: hospital.subject }) as unknown as Resource,
    );
    if (route === 'HL7')
      for (const { date, fact } of dated) {
        const segments = fact.hl7!(date);
        await hospital.send(segments[0]!.startsWith('TXA') ? 'MDM^T02' : 'ORU^R01', date, ...segments);
      }
    if (route === 'FHIR') for (const resource of resources) await hospital.create(resource);
    if (route === 'pull') await hospital.pull(resources);
    if (route === 'createResource') for (const one of resources) await gp.createResource(one, { patient });
    if (route === 'upload')
      await gp.records.upload({ patient, records: resources.map((one) => resourceRecord(one)) });
    if (route === 'file') {
      const text = resources.map((one) => JSON.stringify(one)).join('\n');
      await gp.chart({ patient }).import(blobSource(new File([text], 'results.ndjson')));
    }
  };

  /** The outcome of each fact that was sent, on a colleague's new device. */
  const outcomes = async (): Promise<Record<string, Outcome>> => {
    const partner = await blankDevice(world, 'partner');
    const { items } = await partner.worklist.list();
    const ranks = new Map<string, Outcome>();
    for (const { kind, records = [], marked = [] } of items) {
      for (const id of records) ranks.set(toHex(id), kind === 'results' ? 'listed' : 'urgent');
      for (const id of marked) ranks.set(toHex(id), 'marked');
    }
    const { hits } = await partner.records.search({ patient, categories: CATEGORIES, keywords: '*' });
    const found = Object.fromEntries([...names.values()].map((name): [string, Outcome] => [name, 'none']));
    const listed = hits.filter(({ recordId }) => ranks.has(toHex(recordId)));
    for await (const { hit, resource } of partner.records.openEach(listed)) {
      const { effectiveDateTime, date } = parseResource(resource);
      const name =
        names.get(Date.parse(String(effectiveDateTime ?? date))) ?? new TextDecoder().decode(resource);
      const both = new Set([found[name], ranks.get(toHex(hit.recordId))]);
      found[name] = OUTCOMES.find((one) => both.has(one))!;
    }
    return found;
  };
  return { hospital, gp, send, outcomes, [Symbol.asyncDispose]: () => hospital[Symbol.asyncDispose]() };
}
