/** Decides whether a record says that the patient is pregnant. This hides a low score, so only a plain statement counts. */
import { DAY_MS } from '#base';
import { fhirDateEndMs, fhirDateStartMs } from '../datatypes/date.ts';
import { codingsOf, textOf, type Resource } from '../resource.ts';
import { isCoded, isNamed } from './directive.ts';
import { displayTimeAt } from './element.ts';
import { resourceSubject, type RecordContext } from './record-context.ts';
import { keyInformationSectionFor, PREGNANCY_MS, PREGNANT } from './sections.ts';
import { conditionStanding, standingOf } from './standing.ts';

const PREGNANT_CODES = ['77386006', '72892002', '47200007', 'la15173-0'];
const PREGNANT_ICD = /^(?:Z33(?:\.?1)?$|Z3[45A]|O09)/;
const PREGNANT_NAME =
  /^(?:(?:normal|twin|high.risk|(?:patient )?currently|\d+ weeks) )?(?:pregnan(?:t|cy)|schwanger(?:schaft)?|حامل|حمل)(?:,? \(?\d+ weeks\)?)?$/i;
const STATUS_CODES = ['82810-3', '11449-6'];
const DUE_DATE_CODES = ['11778-8', '11779-6', '11780-4'];
const OVERDUE_MS_MAX = 14 * DAY_MS;
/** The last week of gestation that ICD-10-CM counts. Its code Z3A.49 means any later one. */
const WEEKS_MAX = 42;
const START_MEMBERS = ['effective', 'onset', 'recordedDate', 'issued'];

/** Whether the newest statement about a pregnancy, within the time that one can last, affirms it. */
export function isKnownPregnant(context: RecordContext): boolean {
  const statements = context.resources.flatMap((resource) => {
    const isHers =
      !context.isSuperseded(resource) && !context.isSomebodyElse(resourceSubject(resource), resource);
    const isPregnant = isHers ? statementIn(resource, context.nowMs) : undefined;
    // The expected end of a pregnancy that goes on does not date the statement.
    const timeMs = (isPregnant ? timeOf(resource, START_MEMBERS) : undefined) ?? timeOf(resource) ?? 0;
    if (isPregnant === undefined || context.nowMs - timeMs >= PREGNANCY_MS) return [];
    // An end outranks the other statements of its day.
    const endMs =
      standingOf(resource, context.nowMs) === 'ended'
        ? fhirDateEndMs(textOf(resource['abatementDateTime'] ?? resource['recordedDate']) ?? '')
        : undefined;
    return { isPregnant, timeMs: endMs ?? timeMs };
  });
  const newestMs = Math.max(...statements.map(({ timeMs }) => timeMs));
  return (
    statements.length > 0 && statements.every(({ isPregnant, timeMs }) => isPregnant || timeMs < newestMs)
  );
}

/** Whether an entry may be about a pregnancy that goes on. This only prompts a question, so any mention counts. */
export function mayBeCurrentPregnancy(resource: Resource, nowMs: number): boolean {
  const { code } = resource;
  const isNamedSo =
    keyInformationSectionFor(resource) === 'pregnancy' || namesPregnancy(code) || isNamed([code], PREGNANT);
  return (
    isNamedSo &&
    standingOf(resource, nowMs) === 'current' &&
    nowMs - (timeOf(resource) ?? nowMs) < PREGNANCY_MS
  );
}

/** Whether `known` plainly states a pregnancy that can still last, and the entry does not say that another began after it. */
export function isSamePregnancy(known: Resource, entry: Resource, nowMs: number): boolean {
  const knownMs = timeOf(known) ?? 0;
  const onsetMs = fhirDateStartMs(textOf(entry['onsetDateTime'])) ?? knownMs;
  return statementIn(known, nowMs) === true && nowMs - knownMs < PREGNANCY_MS && onsetMs <= knownMs + DAY_MS;
}

function timeOf(resource: Resource, members = ['abatement', ...START_MEMBERS]): number | undefined {
  const dates = members.map((name) => displayTimeAt(resource, [name], 'en')?.start);
  return fhirDateStartMs(textOf(dates.find(Boolean)));
}

const namesPregnancy = (concept: unknown): boolean =>
  isCoded(concept, PREGNANT_CODES) ||
  isNamed([concept], PREGNANT_NAME) ||
  codingsOf(concept).some(({ system, code }) => /icd-?10/i.test(system) && PREGNANT_ICD.test(code));

/** Whether a pregnancy must have ended since a code such as Z3A.39 gave its week. Nobody resolves a visit's diagnosis. */
function isPastTerm(condition: Resource, nowMs: number): boolean {
  const [week] = codingsOf(condition['code']).flatMap(({ code }) => /^Z3A\.?(\d\d)$/.exec(code)?.[1] ?? []);
  // The onset may be that of the whole pregnancy.
  const statedMs = timeOf(condition, ['recordedDate', 'onset']);
  if (week === undefined || statedMs === undefined) return false;
  return nowMs > statedMs + Math.max(0, WEEKS_MAX - Number(week)) * 7 * DAY_MS + OVERDUE_MS_MAX;
}

function statementIn(resource: Resource, nowMs: number): boolean | undefined {
  const {
    resourceType,
    code,
    valueBoolean,
    valueString,
    valueCodeableConcept: answer = valueString,
  } = resource;
  const standing = standingOf(resource, nowMs);
  if (resourceType === 'Condition' && standing !== 'void' && namesPregnancy(code)) {
    const { verification, isHistory } = conditionStanding(resource, { language: 'en', nowMs });
    const isCertain = !/provisional|differential/.test(verification.code);
    return standing === 'current' && !isHistory && isCertain && !isPastTerm(resource, nowMs);
  }
  if (resourceType !== 'Observation' || standing !== 'current') return undefined;
  if (isCoded(code, DUE_DATE_CODES))
    return nowMs <= (fhirDateStartMs(textOf(resource['valueDateTime'])) ?? 0) + OVERDUE_MS_MAX;
  if (!isCoded(code, STATUS_CODES) && !namesPregnancy(code) && !isNamed([code], /^pregnancy status$/i))
    return undefined;
  return valueBoolean === true || namesPregnancy(answer) || isNamed([answer], /^yes$/i);
}
