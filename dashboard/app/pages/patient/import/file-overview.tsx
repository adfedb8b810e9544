import { Button, Literal, Notice, Table } from '../../../design/index.ts';
import { unitText, type ImportOverview } from '#client/clinical';
import { numberText } from '../../../i18n/format.ts';
import type { TranslationKey } from '../../../i18n/catalogue-en.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import { columnName, columnsOf, meaningName } from './column-fields.tsx';
import { limitReason } from './skipped-rows.tsx';

/** Plain names for FHIR types; rare types keep their FHIR name. */
const TYPE_WORDS = new Map<string, TranslationKey>([
  ['AllergyIntolerance', 'patient.import.kind.allergies'],
  ['Appointment', 'patient.import.kind.appointments'],
  ['CarePlan', 'patient.import.kind.plans'],
  ['CareTeam', 'patient.import.kind.teams'],
  ['Claim', 'patient.import.kind.bills'],
  ['Condition', 'patient.import.kind.conditions'],
  ['Device', 'patient.import.kind.devices'],
  ['DiagnosticReport', 'patient.import.kind.reports'],
  ['Binary', 'patient.import.files'],
  ['DocumentReference', 'patient.import.kind.documents'],
  ['Encounter', 'patient.import.kind.visits'],
  ['ExplanationOfBenefit', 'patient.import.kind.statements'],
  ['FamilyMemberHistory', 'patient.import.kind.family'],
  ['Goal', 'patient.import.kind.goals'],
  ['ImagingStudy', 'patient.import.kind.images'],
  ['Immunization', 'patient.import.kind.vaccinations'],
  ['Medication', 'patient.import.kind.medicines'],
  ['MedicationAdministration', 'patient.import.kind.given'],
  ['MedicationOrder', 'patient.import.kind.prescriptions'],
  ['MedicationRequest', 'patient.import.kind.prescriptions'],
  ['MedicationStatement', 'patient.import.kind.taken'],
  ['Observation', 'patient.import.kind.findings'],
  ['Organization', 'patient.import.kind.institutions'],
  ['Patient', 'patient.import.kind.person'],
  ['Practitioner', 'patient.import.kind.staff'],
  ['Procedure', 'patient.import.kind.procedures'],
  ['Provenance', 'patient.import.kind.origin'],
]);

const day = (time: string | undefined): string =>
  time === undefined ? '' : formatPhrase({ date: time.slice(0, 10), instant: time });

type People = ImportOverview['people'];

/** A person's name in a file. Several unnamed people are distinguished by their ids in the file. */
export function importedPersonName(people: People, { id, name }: People[number]): string {
  return name ?? t(people.length === 1 ? 'patient.import.unnamed' : 'patient.import.unnamed.one', { id });
}

/** Explains why the file could not be read, and what to do. */
function failureText({ code, line, limit }: NonNullable<ImportOverview['failure']>): string {
  if (limit !== undefined) return t('patient.import.too-large', { reason: limitReason(limit) });
  if (code === 'breaks-off' && line !== undefined) return t('patient.import.breaks', { line });
  if (code === 'encoding-mixed')
    return `${t('error.encoding-mixed.message')} ${t('error.encoding-mixed.action')}`;
  if (code === 'no-time-column' || code === 'no-measure-column') return t('patient.import.unreadable');
  return t(code === 'no-table' ? 'patient.import.no-table' : 'patient.import.damaged');
}

/** A preview of a file's contents, before anything is stored. */
export function FileOverview({ overview, isAsking }: { overview: ImportOverview; isAsking: boolean }) {
  const { records, people, questions } = overview;
  const titles = [...new Set(overview.tables.flatMap((table) => table.titles))];
  // The questions below say what stops the table.
  const isAsked = questions.some(({ isBlocking }) => isBlocking) && overview.failure?.code !== 'breaks-off';
  const failure = isAsked && !overview.failure?.limit ? undefined : overview.failure;
  const unsafe = overview.readability?.unsafe ?? 0;
  const others = people.filter(({ isOther }) => isOther === true);
  const namesOf = (some: People): string => listText(some.map((one) => importedPersonName(people, one)));
  const found = overview.format === 'folder' ? 'patient.import.found.folder' : 'patient.import.found';
  const title = records > 0 ? found : isAsking ? 'patient.import.open' : 'patient.import.nothing';
  return (
    <Notice
      tone={others.length > 0 || (records === 0 && !isAsking) ? 'halt' : 'plain'}
      title={t(title, { count: records })}
    >
      {people.length === 0 ? null : (
        <p>
          {t('patient.import.about')} <Literal>{namesOf(people)}</Literal>
        </p>
      )}
      {others.length === 0 ? null : (
        <p>
          {t('patient.import.others')} <Literal>{namesOf(others)}</Literal>
        </p>
      )}
      {titles.length === 0 ? null : (
        <p>
          {t('patient.import.titles')} <Literal>{listText(titles)}</Literal>
        </p>
      )}
      {unsafe === 0 ? null : <p>{t('patient.import.unsafe', { count: unsafe })}</p>}
      {failure === undefined ? null : <p>{failureText(failure)}</p>}
    </Notice>
  );
}

/** The number of records of each kind, and their dates. */
export function FileKinds({ kinds }: Pick<ImportOverview, 'kinds'>) {
  return kinds.length === 0 ? null : (
    <Table
      caption={t('patient.import.kinds')}
      rows={kinds}
      keyOf={({ what, unit }) => `${what} ${unit ?? ''}`}
      columns={[
        {
          label: t('patient.import.what'),
          isHead: true,
          cell: ({ what, unit }) => {
            const word = unit === undefined ? TYPE_WORDS.get(what) : undefined;
            return word === undefined ? <Literal>{what}</Literal> : t(word);
          },
        },
        { label: t('patient.import.count'), cell: ({ count }) => numberText(count) },
        {
          label: t('patient.import.unit'),
          cell: ({ unit }) => (
            <span class="unbroken">
              <Literal>{currentLocale().unit(unitText(unit))}</Literal>
            </span>
          ),
        },
        {
          label: t('patient.import.range'),
          cell: ({ first, last }) => (
            <Literal>{day(first) === day(last) ? day(first) : `${day(first)} – ${day(last)}`}</Literal>
          ),
        },
      ]}
    />
  );
}

/** What the columns are read as. */
export function FileColumns({ tables, onChange }: Pick<ImportOverview, 'tables'> & { onChange: () => void }) {
  const read = columnsOf(tables).filter(({ meaning = 'ignore' }) => meaning !== 'ignore');
  return (
    <>
      {read.length === 0 ? null : (
        <Table
          caption={t('patient.import.columns.read')}
          rows={read}
          keyOf={({ key }) => key}
          columns={[
            {
              label: t('patient.import.column'),
              isHead: true,
              cell: ({ key }) => <Literal>{columnName(key)}</Literal>,
            },
            { label: t('patient.import.column.meaning'), cell: ({ meaning = '' }) => meaningName(meaning) },
          ]}
        />
      )}
      <div class="actions">
        <Button kind="secondary" onClick={onChange}>
          {t('patient.import.change')}
        </Button>
      </div>
    </>
  );
}
