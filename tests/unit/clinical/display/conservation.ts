/**
 * Finds facts that a resource contains but its display line omits. It walks the resource generically and
 * shares no code with the display code, so a field that the display code does not know counts as lost until
 * it is shown or listed here.
 */
type Json = Record<string, unknown>;

/** The types that carry doses, substances and instructions, in any version of FHIR. */
export const CONSERVED_TYPES =
  /^(Medication(Request|Order|Statement|Administration|Dispense)?|AllergyIntolerance|Condition|Immunization|Procedure|(Service|Procedure)Request|NutritionOrder)$/;

/**
 * Fields that a display line may omit, grouped by reason. The user can still open the whole resource with one
 * click.
 */
const DROPPABLE: Readonly<Record<string, string>> = {
  'about the entry': 'meta identifier groupIdentifier requisition extension contained category type',
  'who and where': 'performer practitioner performerType participant locationCode reportOrigin manufacturer',
  'supply and billing':
    'dispenseRequest substitution courseOfTherapyType package batch fundingSource programEligibility education',
  'checked as modifiers': 'clinicalStatus verificationStatus adherence modifierExtension',
  'why, for a past event': 'MedicationAdministration.reasonCode Immunization.reasonCode explanation.reason',
  'evidence and materials':
    'evidence usedCode focalDevice.action exposureRoute Immunization.route doseStatus doseStatusReason vaccinationProtocol.description',
  'checked in words': 'timing.code',
};
const DROPPED = Object.values(DROPPABLE).flatMap((paths) => paths.split(' '));

/** Free text and plain numbers. */
const TEXTS =
  /^(text|patientInstruction|description|instruction|administrationInstruction|notes?|comments?|productName)$/;
const COUNTS = /^(frequency|frequencyMax|period|periodMax|duration|count|offset)$/;

/** The text that the line must contain when a field has a given value. */
const MODIFIERS: readonly (readonly [member: RegExp, value: RegExp, said: RegExp])[] = [
  [/^(doNotPerform)$/, /^true$/, /do not/],
  [/^(notDone|notGiven|wasNotGiven|notPerformed)$/, /^true$/, /not done/],
  [/^(wasNotTaken|taken)$/, /^(true|n)$/, /not taken/],
  [/^(status|adherence)$/, /\bnot-tak(en|ing)\b/, /not taken/],
  [/^status$/, /^"?(stopped|cancelled|revoked|draft)"?$/, /stopped|cancelled|revoked|draft/],
  [/^status$/, /on-hold|suspended/, /on hold/],
  [/^status$/, /not-done/, /not done/],
  [/[sS]tatus$/, /\brefuted\b/, /ruled out/],
  [/[sS]tatus$/, /\b(unconfirmed|provisional|differential)\b/, /unconfirmed|provisional|differential/],
  [/^(clinicalS|s)tatus$/, /\b(resolved|inactive)\b/, /resolved|inactive|ruled out/],
  [/^criticality$/, /^(high|CRITH)$/, /high risk/],
  [/^(isSubpotent)$/, /^true$/, /subpotent/],
  [/^asNeeded(Boolean)?$/, /^true$/, /as needed/],
];

const isObject = (value: unknown): value is Json => typeof value === 'object' && value !== null;

const hl7CodingOf = (value: unknown): unknown =>
  isObject(value)
    ? [value['coding']].flat().find((one) => isObject(one) && /hl7\.org/.test(String(one['system'])))
    : undefined;

/** A placeholder is no fact, and gives way to the entry's real name. */
const hasOnlyPlaceholders = ({ text, coding = [] }: Json): boolean =>
  [text, ...([coding].flat() as Json[]).map(({ display }) => display)].every((name) =>
    [undefined, 'Unknown', 'N/A', 'Not recorded'].includes(name as string),
  );

/** Reduces text to its letters and digits, without markup. */
const letters = (text: string): string =>
  text
    .replaceAll(/<\/?[a-z]+\s*\/?>|&#?\w+;/g, '')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '');

const SEMANTIC_TAG = /^\d+ ?\||( \([a-z /]+\))+[ |]*$/gi;
const NUMBER_WORDS: Readonly<Record<string, number>> = {
  once: 1,
  one: 1,
  twice: 2,
  two: 2,
  three: 3,
  four: 4,
};
const numbersIn = (line: string): number[] =>
  (
    line
      .toLowerCase()
      .replaceAll(/(?<=\d\d),(?=\d{3})/g, '')
      .match(/\d*[.,]?\d+|[a-z]+/g) ?? []
  ).map((token) => NUMBER_WORDS[token] ?? Number(token.replace(',', '.')));

/** The paths and values of the facts that the line lacks. */
export function lostFacts(resource: Json, line: string): string[] {
  // A resource entered in error is deliberately shown by its name only.
  if (line.startsWith('Entered in error')) return [];
  const [all, numbers] = [letters(line.includes('by mouth') ? `${line} oral route` : line), numbersIn(line)];
  // A statement of absence, such as "no known allergies", is shown in standard wording.
  const isAbsence = /^no (known|information)/.test(line);
  const hasText = (text: unknown): boolean =>
    typeof text === 'string' && all.includes(letters(text.replace(SEMANTIC_TAG, '')));
  const hasNumber = (value: unknown): boolean =>
    numbers.some((number) => Math.abs(number - Math.abs(Number(value))) <= number / 1000);

  function lostIn(value: unknown, path: string): string[] {
    if (Array.isArray(value)) return value.flatMap((one) => lostIn(one, path));
    const member = path.slice(path.lastIndexOf('.') + 1);
    const written = typeof value === 'string' ? value : JSON.stringify(hl7CodingOf(value) ?? value);
    const lost = [`${path}: ${written}`];
    if (
      MODIFIERS.some(
        ([name, is, said]) => name.test(member) && is.test(written) && !said.test(line.toLowerCase()),
      )
    )
      return lost;
    if (DROPPED.some((dropped) => `.${path}`.endsWith(`.${dropped}`))) return [];
    if (isAbsence && /^(code|medicationCodeableConcept|vaccineCode)$/.test(member)) return [];
    if (member === 'code' && isObject(value) && hasOnlyPlaceholders(value)) return [];
    if (!isObject(value)) {
      // "Once a day" does not show its period as a number.
      if (COUNTS.test(member)) return Number(value) <= 1 || hasNumber(value) ? [] : lost;
      return TEXTS.test(member) && !hasText(value) ? lost : [];
    }
    if (value['value'] !== undefined)
      return hasNumber(value['value']) || (member === 'denominator' && Number(value['value']) === 1)
        ? []
        : lost;
    if (Array.isArray(value['coding'])) {
      const names = [value['text'], ...(value['coding'] as Json[]).map(({ display }) => display)];
      const isTranslated = written.includes('StructureDefinition/translation');
      return isTranslated || names.some(hasText) || names.every((name) => name === undefined) ? [] : lost;
    }
    return Object.entries(value).flatMap(([name, inner]) =>
      name.startsWith('_') ? [] : lostIn(inner, `${path}.${name}`),
    );
  }
  const products = [resource['contained']]
    .flat()
    .filter((one) => isObject(one) && one['resourceType'] === 'Medication');
  return [...lostIn(resource, String(resource['resourceType'])), ...lostIn(products, 'Medication')];
}
