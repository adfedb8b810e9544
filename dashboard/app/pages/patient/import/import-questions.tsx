/** The step that maps a table's columns, and asks all that a file leaves open. */
import { useState } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  ErrorMessage,
  fieldErrorIf,
  type FieldError,
} from '../../../design/index.ts';
import {
  resolveTimeZoneInput,
  selectPeople,
  type ImportAnswers,
  type ImportOverview,
} from '#client/clinical';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import type { ImportPreviewInput } from '../../../worker/patient/import.ts';
import { ColumnFields, columnName, columnProblems, columnsOf } from './column-fields.tsx';
import { importedPersonName } from './file-overview.tsx';
import { QuestionField, type Asked } from './question-field.tsx';
import { idOf, useDraftAnswers } from './use-draft-answers.ts';

/** Whether everybody in the file is imported without confirmation, or the user has already chosen. */
export const isPatientUnambiguous = (
  overview: ImportOverview | undefined,
  { people }: ImportAnswers,
): boolean => people !== undefined || overview?.people.every(({ isTaken }) => isTaken) === true;

export const hasQuestions = (overview: ImportOverview, answers: ImportAnswers): boolean =>
  overview.questions.length > 0 || isUnread(overview) || !isPatientUnambiguous(overview, answers);

/** Whether the file has tables, but none with known columns of dates and values. */
const isUnread = ({ records, tables }: ImportOverview): boolean =>
  records === 0 && tables.length > 0 && !tables.some(({ isRead }) => isRead);

const fieldNameOf = ({ answer }: Asked, place: number): string => `import-${answer}-${place}`;

/** The people to choose among, with the patient preselected. */
function peopleIn(overviews: readonly ImportOverview[]) {
  const choices = new Map<string, { value: string; label: string }>();
  const own: string[] = [];
  const offer = (value: string, details: readonly (string | undefined)[], isOther: boolean): void => {
    const label = listText([...details, isOther && t('patient.import.not-you')].flatMap((one) => one || []));
    choices.set(value, { value, label });
  };
  for (const { people, questions } of overviews) {
    for (const { choices: names, own: hers = [], others = [] } of questions.filter(
      ({ answer }) => answer === 'people',
    )) {
      for (const name of names) offer(name, [name], others.includes(name));
      own.push(...hers);
    }
    if (people.every(({ isTaken }) => isTaken)) continue;
    for (const one of people)
      offer(one.id, [importedPersonName(people, one), one.born], one.isOther === true);
    own.push(...selectPeople(people).map(({ id }) => id));
  }
  return { choices: [...choices.values()], own };
}

function problemOf({ answer, isBlocking }: Asked, reply: string | undefined): string | undefined {
  if (answer === 'zone')
    return resolveTimeZoneInput(reply ?? '') === undefined ? t('patient.import.wrong.zone') : undefined;
  if (answer === 'year')
    return /^(?:19|20)\d\d$/.test(reply?.trim() ?? '') ? undefined : t('patient.import.wrong.year');
  return isBlocking === true && reply === undefined ? t('patient.import.wrong.answer') : undefined;
}

/** @param input the file, with the answers under which `overview` was made */
export function ImportQuestions({
  input,
  overview,
  onAnswer,
  onKeep,
}: {
  input: ImportPreviewInput;
  overview: ImportOverview;
  onAnswer: (answers: ImportAnswers) => void;
  /** Keeps the file as a document. */
  onKeep: (() => void) | undefined;
}) {
  const given = input.answers ?? {};
  const { form, isRunning, error, asked, replyTo, reply, answers } = useDraftAnswers(input, overview);
  const [ticked, setTicked] = useState(given.people);
  const [problems, setProblems] = useState<FieldError[]>([]);
  const columns = columnsOf(form.tables);
  const chosen = new Map(Object.entries(answers.columns ?? {}));
  const people = peopleIn([form, overview]);
  const peopleColumn = form.questions.find(({ answer }) => answer === 'people')?.key;
  const taken = ticked ?? people.own;

  const finish = (): void => {
    if (isRunning) return;
    const found = [
      ...columnProblems(columns, chosen, form.questions),
      ...asked.flatMap((one, place) => {
        const problem = problemOf(one, replyTo(one));
        return fieldErrorIf(problem !== undefined, fieldNameOf(one, place), problem ?? '');
      }),
      ...fieldErrorIf(
        people.choices.length > 0 && taken.length === 0,
        'import-people',
        t('patient.import.wrong.people'),
      ),
    ];
    setProblems(found);
    if (found.length > 0) return;
    onAnswer({ ...answers, ...(people.choices.length > 0 && { people: taken }) });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return;
    // Enter answers the questions; it must not store the file.
    event.preventDefault();
    finish();
  };
  const fields = asked.map((one, place) => (
    <QuestionField
      key={idOf(one)}
      question={one}
      name={fieldNameOf(one, place)}
      value={replyTo(one)}
      problems={problems}
      onReply={(text) => reply(one, text)}
    />
  ));
  return (
    <div class="stack" onKeyDown={onKeyDown}>
      {fields.filter((_, place) => asked[place]?.answer === 'encoding')}
      <ColumnFields
        columns={columns}
        questions={form.questions}
        chosen={chosen}
        problems={problems}
        isOpen={isUnread(overview) || !hasQuestions(overview, given)}
        onChoose={(key, meaning) => reply({ answer: 'columns', key }, meaning)}
      />
      {fields.filter((_, place) => asked[place]?.answer !== 'encoding')}
      {people.choices.length === 0 ? null : (
        <CheckboxesField
          name="import-people"
          label={t('patient.import.ask.people')}
          {...(peopleColumn && {
            hint: t('patient.import.ask.people.hint', { column: columnName(peopleColumn) }),
          })}
          values={taken}
          onChange={setTicked}
          choices={people.choices}
          problems={problems}
        />
      )}
      <ErrorMessage error={error} />
      <div class="actions">
        <Button kind={overview.records > 0 ? 'secondary' : 'primary'} isBusy={isRunning} onClick={finish}>
          {t('patient.import.ask.done')}
        </Button>
        {onKeep && form.tables.length > 0 ? (
          <Button kind="secondary" onClick={onKeep}>
            {t('patient.import.keep')}
          </Button>
        ) : null}
      </div>
    </div>
  );
}
