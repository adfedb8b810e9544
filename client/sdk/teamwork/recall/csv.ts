/** A recall list as CSV, in English. */
import { localDateTime } from '#base';
import { csvCell, type ConditionDoubt, type MeasuredValue, type ResultDoubt } from '#client/clinical';
import type { PatientName } from '../teams/patient-name.ts';
import type { RecallProgress, RecallReason, RecallRow, UncheckedChart } from './recall-list.ts';

const HEADINGS =
  'Status,Name,Date of birth,Number,Phone,Diagnosis,Reason,Value,Unit,As reported,Date,Check'.split(',');

const REASONS: Readonly<Record<RecallReason, string>> = {
  above: 'Above the limit',
  below: 'Below the limit',
  old: 'Result is too old',
  'no-result': 'No result',
  'not-compared': 'Result cannot be compared',
};
const CONDITION_DOUBTS: Readonly<Record<ConditionDoubt, string>> = {
  wording: 'The diagnosis only resembles the condition',
  'code-only': 'The diagnosis is a code without a name',
  unconfirmed: 'The diagnosis is not confirmed',
  letter: 'Only a letter names the diagnosis',
};
const RESULT_DOUBTS: Readonly<Record<ResultDoubt, string>> = {
  test: 'may be another test',
  unconfirmed: 'is not confirmed',
  'self-reported': 'was entered by the patient',
  future: 'is dated in the future',
  undated: 'has no date',
};
const UNCHECKED: Readonly<Record<UncheckedChart['reason'], string>> = {
  'no-keys': 'You cannot read the whole chart',
  shared: 'The chart is only shared with you',
  incomplete: 'Some entries did not open',
  failed: 'The chart did not open',
};

export function recallCsv({ rows, unchecked }: RecallProgress): string {
  const notChecked = unchecked.map(({ person, reason }) => [
    'Not checked',
    ...personCells(person),
    '',
    '',
    UNCHECKED[reason],
  ]);
  return [HEADINGS, ...rows.map(rowCells), ...notChecked]
    .map((cells) => `${HEADINGS.map((_, i) => csvCell(cells[i] ?? '')).join(',')}\r\n`)
    .join('');
}

const personCells = ({ name, born, number = '' }: PatientName): string[] => [name, born, number];

const dayOf = (value: MeasuredValue | undefined): string => localDateTime(value?.date ?? '').slice(0, 10);

function rowCells({
  isDoubtful,
  person,
  phone,
  condition,
  reasons,
  result,
  other,
  mayHaveDied,
}: RecallRow): string[] {
  const checks = [
    mayHaveDied && 'One source says that the patient has died',
    condition.doubt && CONDITION_DOUBTS[condition.doubt],
    other?.doubt &&
      ['A result', other.text, dayOf(other), RESULT_DOUBTS[other.doubt]].filter(Boolean).join(' '),
  ];
  return [
    isDoubtful ? 'Doubtful' : 'Due',
    ...personCells(person),
    phone,
    condition.name,
    reasons.map((reason) => REASONS[reason]).join('; '),
    result?.value === undefined ? '' : `${result.bound ?? ''}${result.value}`,
    result?.value === undefined ? '' : result.unit,
    result?.text ?? '',
    dayOf(result),
    checks.filter(Boolean).join('; '),
  ];
}
