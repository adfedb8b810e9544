/** Converts prescriptions, statements, administrations and dispenses, with the states of the medication list. */
import { displayResource } from '../display/display-resource.ts';
import { statusChangeDate } from '../display/resources/rule.ts';
import { findStopped, isOpenMedication } from '../display/summary/medication-list.ts';
import { medicationEntry, statedPeriod, type MedicationState } from '../display/summary/medication-state.ts';
import { changeOf } from '../identity/clinical-change.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { isDoNotPerform } from '../meaning/status.ts';
import { at, objectsOf, type JsonObject, type Resource } from '../resource.ts';
import {
  codeList,
  conceptCells,
  fhirConcept,
  isKnown,
  knownWord,
  readConcept,
  type Concept,
} from './codes.ts';
import type { Converter } from './conversion.ts';
import { exportedDate, periodOf } from './dates.ts';
import { convertDosage } from './dosages.ts';
import { readStatus } from './events.ts';

const STATES: Readonly<Record<MedicationState, string>> = {
  taken: 'current',
  paused: 'paused',
  planned: 'planned',
  stopped: 'ended',
  over: 'ended',
  supply: 'supply',
  proposed: 'proposed',
  cancelled: 'not-done',
};
const INTENTS = 'proposal plan order original-order reflex-order filler-order instance-order option';
const UNKNOWN_DATE = {
  extension: [{ url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' }],
};

const isListed = ({ resourceType }: Resource): boolean =>
  /^Medication(?:Request|Statement)$/.test(resourceType);

export const convertMedicine: Converter = (resource, { chart, dates }) => {
  const kind = resource.resourceType.replace('Medication', '').toLowerCase();
  const display = displayResource(resource, chart);
  const isNegated = isDoNotPerform(resource) || display.standing === 'not-done';
  const written = readStatus(resource);
  const listed = isListed(resource) ? medicationEntry({ resource, display }, chart) : undefined;
  // In FHIR, a dispense in progress is ready to be collected.
  const isWaiting = kind === 'dispense' && written.status === 'in-progress';
  const unlisted = isWaiting ? 'planned' : written.status === 'on-hold' ? 'paused' : written.state;
  const state = isNegated ? 'not-done' : listed ? STATES[listed.state] : unlisted;
  // A Dutch stop is an active entry with a modifier, which is not exported.
  const closing = state === 'ended' ? 'stopped' : state === 'paused' ? 'on-hold' : undefined;
  const status = written.status === 'active' ? (closing ?? 'active') : written.status;

  const { drug, ingredients } = readDrug(resource, chart);
  const { start, end } = statedPeriod(resource);
  const change = changeOf(resource);
  const [date, ended, recorded] = [
    start ?? resource['whenHandedOver'] ?? resource['whenPrepared'] ?? resource['authoredOn'],
    (change?.action === 'stop' ? change.date : closing && statusChangeDate(resource)) ?? end,
    resource['authoredOn'] ?? resource['dateAsserted'],
  ].map((one) => exportedDate(one, dates));

  const all = objectsOf(resource['dosageInstruction'] ?? resource['dosage']).map((one) =>
    convertDosage(one, dates),
  );
  // Without its pauses, a cyclical schedule would overstate the dose.
  const dosages = JSON.stringify(resource).includes('CyclicalSchedule')
    ? []
    : all.filter(({ isEmpty }) => !isEmpty);
  const form = all.some(({ isEmpty, isPartial }) => isEmpty || isPartial) ? 'partial' : 'structured';
  const dosage = dosages.length > 0 ? form : all[0] && 'text';
  const elements = dosages.map(({ element }) => element);

  const isPeriod = ended !== undefined || resource['effectivePeriod'] !== undefined;
  const effective = isPeriod ? { effectivePeriod: periodOf(date, ended) } : { effectiveDateTime: date };
  const byKind: Readonly<Record<string, JsonObject>> = {
    request: {
      intent: knownWord(resource['intent'], INTENTS) ?? 'order',
      doNotPerform: isDoNotPerform(resource) || undefined,
      authoredOn: recorded,
      dosageInstruction: elements,
    },
    statement: { ...effective, dateAsserted: recorded, dosage: elements },
    administration: {
      ...((date ?? ended) === undefined ? { effectivePeriod: UNKNOWN_DATE } : effective),
      dosage: {
        dose: at(elements, 'doseAndRate', 'doseQuantity'),
        rateQuantity: at(elements, 'doseAndRate', 'rateQuantity'),
      },
    },
    dispense: {
      [resource['whenHandedOver'] ? 'whenHandedOver' : 'whenPrepared']: date,
      dosageInstruction: elements,
    },
  };
  const mayHaveEnded =
    state === 'current' && (listed?.mayHaveEnded === true || stoppedIn(chart).has(resource));
  return {
    members: { status, medicationCodeableConcept: fhirConcept(drug), ...byKind[kind] },
    rows: [
      {
        table: 'medicines',
        ...conceptCells(drug),
        kind,
        state,
        status,
        date,
        ended,
        recorded,
        ingredients,
        dosage,
      },
      ...dosages.map(({ row }) => ({ table: 'dosages' as const, ...row })),
    ],
    doubts: [written.doubt, mayHaveEnded && 'may-have-ended'],
  };
};

function readDrug(resource: Resource, chart: RecordContext): { drug: Concept; ingredients: string } {
  const reference = resource['medicationReference'];
  const product = chart.resolve(reference, resource);
  const active = objectsOf(product?.['ingredient'])
    .filter(({ isActive }) => isActive !== false)
    .map((one) =>
      readConcept(one['itemCodeableConcept'] ?? chart.resolve(one['itemReference'], product)?.['code']),
    );
  const names = [resource['medicationCodeableConcept'], product?.['code'], at(reference, 'display')].map(
    readConcept,
  );
  // One ingredient cannot stand for a combination.
  const candidates = active.length === 1 ? [...names, ...active] : names;
  return {
    drug:
      candidates.find(({ codes }) => codes.length > 0) ?? candidates.find(isKnown) ?? readConcept(undefined),
    ingredients: codeList(active.flatMap(({ codes }) => codes)),
  };
}

const stoppedByChart = new WeakMap<RecordContext, ReadonlySet<Resource>>();

/** The open entries on which the medication list shows another entry's stop. */
function stoppedIn(chart: RecordContext): ReadonlySet<Resource> {
  const known = stoppedByChart.get(chart);
  if (known !== undefined) return known;
  const entries = chart.resources
    .filter(isListed)
    .map((resource) => ({ resource, display: displayResource(resource, chart) }))
    .filter(({ display }) => display.about === null && display.standing !== 'void');
  const open = entries.filter((entry) => isOpenMedication(entry, chart));
  const stopped = new Set(
    entries.flatMap((entry) => findStopped(entry, open, chart).map(({ resource }) => resource)),
  );
  stoppedByChart.set(chart, stopped);
  return stopped;
}
