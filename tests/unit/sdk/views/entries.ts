/** The entries that the test writes. Each version carries a word of its own, by which every view of it is recognised. */
import { sha256, toHex, utf8 } from '#crypto';
import type { Resource } from '#client/clinical';

/** A CDA letter exists only as a file to import. */
export type Kind = ResourceKind | 'CDA letter';
type ResourceKind = keyof typeof RESOURCES;

/** One version of an entry. */
export interface Entry {
  readonly kind: Kind;
  /** The same in all versions. It is the resource's id, and names a medicine or a test. */
  readonly name: string;
  /** The allergen, dose, diagnosis or value, or what a letter gives as an allergy. */
  readonly word: string;
  /** Who wrote this version, as the events call her. */
  readonly by: string;
  /** When it was submitted, unless it belongs to the scene. */
  readonly date?: string;
  /** Set on a result from long before the scene. */
  readonly isOld?: true;
  /** Set if its record does not decrypt. */
  readonly isDamaged?: true;
  readonly isEnded: boolean;
  readonly isWithheld: boolean;
}

/** The LOINC code of a letter's section on allergies. */
const ALLERGIES = { coding: [{ system: 'http://loinc.org', code: '48765-2' }] };

const coded = (system: string, code: string) => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}`, code }],
});

/** A list of patients shows only numbers, so each word of a pulse stands for a normal rate. */
const pulseWords: string[] = [];
const rateAt = (i: number): number => 61 + (i % 29);

function rateOf(word: string): number {
  if (!pulseWords.includes(word)) pulseWords.push(word);
  return rateAt(pulseWords.indexOf(word));
}

export const wordOfRate = (rate: number): string | undefined =>
  pulseWords.findLast((_, i) => rateAt(i) === rate);

const RESOURCES = {
  allergy: ({ word, isEnded }, subject, date) => ({
    resourceType: 'AllergyIntolerance',
    clinicalStatus: coded('allergyintolerance-clinical', isEnded ? 'resolved' : 'active'),
    code: { text: word },
    patient: subject,
    recordedDate: date,
  }),
  medicine: ({ name, word, isEnded }, subject, date) => ({
    resourceType: 'MedicationRequest',
    status: isEnded ? 'stopped' : 'active',
    intent: 'order',
    medicationCodeableConcept: { text: name },
    dosageInstruction: [{ text: word }],
    subject,
    authoredOn: date,
  }),
  condition: ({ word, isEnded }, subject, date) => ({
    resourceType: 'Condition',
    clinicalStatus: coded('condition-clinical', isEnded ? 'resolved' : 'active'),
    code: { text: word },
    subject,
    recordedDate: date,
  }),
  /** It is critical, so it belongs on the worklists. */
  result: ({ name, word }, subject, date) => ({
    resourceType: 'Observation',
    status: 'final',
    category: [coded('observation-category', 'laboratory')],
    code: { text: name },
    valueString: word,
    interpretation: [coded('v3-ObservationInterpretation', 'AA')],
    subject,
    effectiveDateTime: date,
  }),
  pulse: ({ word }, subject, date) => ({
    resourceType: 'Observation',
    status: 'final',
    category: [coded('observation-category', 'vital-signs')],
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    valueQuantity: { value: rateOf(word), unit: '/min' },
    method: { text: word },
    subject,
    effectiveDateTime: date,
  }),
  'structured letter': ({ word }, subject, date) => ({
    resourceType: 'Composition',
    status: 'final',
    type: { text: 'Letter' },
    title: 'Discharge letter',
    author: [{ display: 'A hospital' }],
    section: [
      {
        title: 'Allergies',
        code: ALLERGIES,
        text: { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${word}</div>` },
      },
    ],
    subject,
    date,
  }),
  'plain letter': ({ word }, subject, date) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    type: { coding: [{ system: 'http://loinc.org', code: '18842-5' }] },
    description: word,
    content: [{ attachment: { contentType: 'text/plain', data: btoa(`Anaphylaxis to ${word}`) } }],
    subject,
    date,
  }),
} satisfies Record<
  string,
  (entry: Record<'name' | 'word', string> & { isEnded: boolean }, subject: object, date: string) => Resource
>;

export const RESOURCE_KINDS = Object.keys(RESOURCES) as Kind[];
export const KINDS: readonly Kind[] = [...RESOURCE_KINDS, 'CDA letter'];
/** The kinds that can be stopped or resolved. */
export const LISTS: readonly Kind[] = ['allergy', 'medicine', 'condition'];
/** The letters whose allergies the lists quote. */
export const QUOTED: readonly Kind[] = ['structured letter', 'CDA letter'];

export const resourceOf = (entry: Entry, patient: Uint8Array, date: string): Resource => ({
  ...RESOURCES[entry.kind as ResourceKind](entry, { reference: `Patient/${toHex(patient)}` }, date),
  id: entry.name,
});

export function cdaFileOf({ name, word }: Entry, date: string): File {
  const header = `<title>${word}</title><effectiveTime value="${date.slice(0, 10).replaceAll('-', '')}"/>`;
  const section = `<section><code code="48765-2" codeSystem="2.16.840.1.113883.6.1"/><text>${word}</text></section>`;
  const body = `<component><structuredBody><component>${section}</component></structuredBody></component>`;
  return new File(
    [`<ClinicalDocument xmlns="urn:hl7-org:v3">${header}${body}</ClinicalDocument>`],
    `${name}.xml`,
  );
}

let serial = 0;
/** Three letters, so that no word begins with another. */
const letters = (n: number): string =>
  [676, 26, 1].map((unit) => String.fromCharCode(97 + (Math.floor(n / unit) % 26))).join('');

export const newWord = (): string => `zq${letters(serial++)}`;

export const newEntry = (kind: Kind, by: string): Entry => ({
  kind,
  by,
  name: `Xy${letters(serial++)}`,
  word: newWord(),
  isEnded: false,
  isWithheld: false,
});

/** The words in a line or any other value, each once. */
export const wordsIn = (value: unknown): string[] => [
  ...new Set(
    JSON.stringify(value ?? '')
      .toLowerCase()
      .match(/\bzq[a-z]{3}\b/g),
  ),
];

/** The nonce of a damaged entry's record, by which the reference recognises it. */
export const nonceOf = ({ word }: Entry): Uint8Array => sha256(utf8(word));

/** How an entry appears in a reading. */
export const labelOf = ({ word, isEnded }: Pick<Entry, 'word' | 'isEnded'>): string =>
  isEnded ? `${word} (ended)` : word;

/** The word and the state of a resource. Notes and extensions are left out, because they quote a former dose. */
export function versionsIn(resource: Resource): Pick<Entry, 'word' | 'isEnded'>[] {
  const isEnded = /stopped|completed|resolved/.test(
    JSON.stringify([resource['status'], resource['clinicalStatus']]),
  );
  return wordsIn({ ...resource, note: undefined, extension: undefined }).map((word) => ({ word, isEnded }));
}
