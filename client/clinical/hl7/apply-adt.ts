/**
 * Merges an ADT message into the Patient, the allergies and an Encounter. Each stored original lists the
 * elements that its message set, so a late message changes only elements that no newer message has set.
 */
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { allergyKeysOf, applyAllergy, applyLateAllergy } from './allergies.ts';
import { Hl7Conflict, isEqual, type ChartDraft } from './chart-draft.ts';
import { TERMINOLOGY } from './datatypes.ts';
import type { PatientMessage } from './message.ts';
import { HL7_SYSTEM } from '../codes/hl7-names.ts';
import type { Visit } from './visit.ts';
import { compareBirthDates } from '../identity/birth-date.ts';
import {
  formerNames,
  isRetiredName,
  isSameSurname,
  isStated,
  withFormerSurnames,
} from '../identity/stated-details.ts';

const STATED_URL = `${HL7_SYSTEM}:stated`;

/**
 * @returns the extension for the original, and the key of the Encounter
 * @throws Hl7Conflict
 */
export function applyAdt(
  draft: ChartDraft,
  { demographics, visit, visitKey, allergies, recorded }: PatientMessage,
  isConfirmed: boolean,
): { extension: JsonObject[]; encounter: string | undefined } {
  const originals = draft.stored('DocumentReference');
  const leadMs = ({ date }: Resource): number => Date.parse(textOf(date) ?? '') - Date.parse(recorded);
  const newer = originals.filter((one) => leadMs(one) > 0);
  const id = draft.idOf('Encounter', visit?.key ?? visitKey);
  const encounter = (visit ?? draft.get(`Encounter/${id}`)) && `Encounter/${id}`;
  updatePatient(draft, withoutStated(demographics, newer), isConfirmed);
  if (visit !== undefined) {
    const ofVisit = newer.filter(
      (original) => at(original, 'context', 'encounter', 'reference') === encounter,
    );
    updateEncounter(draft, id, { ...visit, elements: withoutStated(visit.elements, ofVisit) });
  }
  const current = withoutStated(allergies, newer);
  const removed = Object.keys(current).filter((key) => allergies[key]?.['clinicalStatus'] !== undefined);
  const relisted =
    removed.length === 0 ? [] : newer.flatMap(allergyKeysOf).filter((key) => removed.includes(key));
  for (const [key, elements] of Object.entries(allergies)) {
    const states = (one: Resource): boolean => !(key in withoutStated({ [key]: elements }, [one]));
    if (key in current && !relisted.includes(key)) applyAllergy(draft, key, elements, recorded);
    // A resend must not bring back a reaction that was erased since.
    else if (!originals.some((one) => leadMs(one) === 0 && states(one)))
      applyLateAllergy(draft, key, elements, newer.filter(states));
  }
  // An allergy listed without a reaction must not stop a late message from adding one.
  const detailed = Object.fromEntries(
    Object.entries(allergies).filter(([, { reaction, clinicalStatus }]) => reaction ?? clinicalStatus),
  );
  const valueString = Object.keys(
    withoutStated({ ...demographics, ...visit?.elements, ...detailed }, []),
  ).join(' ');
  return { extension: valueString === '' ? [] : [{ url: STATED_URL, valueString }], encounter };
}

function withoutStated(elements: JsonObject, originals: readonly Resource[]): JsonObject {
  const stated = originals
    .flatMap(({ extension }) => objectsOf(extension))
    .flatMap(({ url, valueString }) => (url === STATED_URL ? String(valueString).split(' ') : []));
  return Object.fromEntries(
    Object.entries(elements).filter(([name, value]) => value !== undefined && !stated.includes(name)),
  );
}

const spellings = (names: unknown): string[] =>
  objectsOf(names).map(({ family, given }) => [family, given].flat().map(textOf).join(' ').toUpperCase());

const plainValue = ({ value }: JsonObject): string | undefined => textOf(value)?.replaceAll(/[\s()./-]/g, '');

/** A system that needs a full date fills an unknown month and day with 01, so those add nothing to a stored year. */
const changesBirthDate = (sent: string, stored: string): boolean =>
  compareBirthDates(sent, stored) === 'different' || !/^(?:-01)*$/.test(sent.slice(stored.length));

/** Whether a sender still has her former surname. One that lists her present surname too knows of the change. */
function isStaleName(stored: Resource, sent: readonly JsonObject[]): boolean {
  const has = (names: readonly JsonObject[], family: unknown): boolean =>
    names.some((one) => isSameSurname(one['family'], family));
  const isFormer = has(formerNames(stored), sent[0]?.['family']) && !has(sent, at(stored, 'name', 'family'));
  return isFormer || isRetiredName(stored, sent[0]);
}

/** The record is shared with other institutions, so a less detailed value does not replace a fuller one. */
function updatePatient(draft: ChartDraft, elements: JsonObject, isConfirmed: boolean): void {
  const stored = draft.get(draft.subject);
  if (stored === undefined) return;
  const { name, birthDate, telecom, deceased, ...plain } = elements;
  const next: Record<string, unknown> = { ...plain };
  const isKnown = (spelling: string, i: number): boolean => {
    const words = spellings(stored['name'])[i]?.trim().split(' ') ?? [];
    return spelling
      .trim()
      .split(' ')
      .every((word, n) => word === words[n] || (/^\p{Lu}\.?$/u.test(word) && word[0] === words[n]?.[0]));
  };
  if (!spellings(name).every(isKnown) && !isStaleName(stored, objectsOf(name)))
    next['name'] = withFormerSurnames(stored, objectsOf(name));
  const born = textOf(stored['birthDate']) ?? '';
  if (typeof birthDate === 'string' && changesBirthDate(birthDate, born)) next['birthDate'] = birthDate;
  if (telecom !== undefined) {
    const replaced = telecom === null ? ['phone'] : objectsOf(telecom).map(({ system }) => system);
    const kept = objectsOf(stored['telecom']).filter(
      ({ system, use }) => use === 'work' || !replaced.includes(system),
    );
    const typed = isStated(stored, 'telecom')
      ? objectsOf(stored['telecom']).filter(({ rank }) => rank === 1)
      : [];
    const others = [...objectsOf(telecom), ...kept].filter(
      (one) => !typed.map(plainValue).includes(plainValue(one)),
    );
    next['telecom'] = [...typed, ...others];
  }
  const hasDied = Boolean(stored['deceasedDateTime'] ?? stored['deceasedBoolean']);
  if (typeof deceased === 'string') {
    if (!textOf(stored['deceasedDateTime'])?.startsWith(deceased))
      Object.assign(next, { deceasedBoolean: null, deceasedDateTime: deceased });
  } else if (deceased !== undefined && Boolean(deceased) !== hasDied) {
    if (hasDied && !isConfirmed) throw new Hl7Conflict('death-contradicted');
    Object.assign(next, { deceasedBoolean: deceased, deceasedDateTime: null });
  }
  if (!isEqual({ ...stored, ...next }, stored)) draft.put({ ...stored, ...next });
}

function updateEncounter(draft: ChartDraft, id: string, { elements, impliedStart }: Visit): void {
  const stored = draft.get(`Encounter/${id}`);
  const {
    start = at(stored, 'period', 'start') ?? impliedStart,
    end = at(stored, 'period', 'end'),
    ...rest
  } = elements;
  draft.put({
    resourceType: 'Encounter',
    id,
    status: 'unknown',
    class: { system: `${TERMINOLOGY}/v3-NullFlavor`, code: 'UNK', display: 'visit' },
    subject: { reference: draft.subject },
    ...stored,
    ...rest,
    period: { start, end: ['in-progress', 'arrived'].includes(String(rest['status'])) ? undefined : end },
  });
}
