import '../record/record.css';
import { useEffect, useState } from 'preact/hooks';
import { compareBirthDates } from '#client/clinical';
import { Button, Literal, TextField } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { PatientSearch } from '../common/patient-search.tsx';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { MissingNames } from '../team/missing-names.tsx';
import { OlderShares } from './ended-shares.tsx';
import { hasChart, identityText, type ListedPatient } from './patient-list.ts';
import { usePatients } from './use-patients.ts';
import { findPatients } from '../common/find-patients.ts';

const SHOWN_MAX = 6;
const WHOLE_CARD = /^PHR[1IL]\w{112}$/i;

export const isWholeCard = (text: string): boolean => WHOLE_CARD.test(text.replaceAll(/[\s-]/g, ''));

/**
 * A form field for choosing a patient. It searches the user's patient list, accepts a card, and falls back to
 * a network search. `patient` is a hex id, or empty until one is chosen.
 */
export function PatientPicker(props: {
  patient: string;
  /** `name` is empty if it is not known. */
  onChange: (patient: string, name: string) => void;
  /** The name field shown below a card whose holder's name is unknown. */
  naming?: { value: string; onInput: (name: string) => void; hint: string };
  isEmergency?: boolean;
  /** Offers only patients whose chart the user can open. */
  isOwnOnly?: boolean;
  /** Asks for the other record of this patient, by hex id, and offers the likeliest first. */
  duplicate?: string;
}) {
  const { patient, onChange, duplicate } = props;
  const { rows, isWhole, ended, reload } = usePatients({ isHurried: props.isEmergency === true });
  const needsEnded = ended.hasOlder && !props.isOwnOnly;
  useEffect(() => {
    if (needsEnded) ended.loadFirst();
  }, [needsEnded]);
  const [text, setText] = useState(patient);
  const known = rows.filter((row) => row.person.name !== '' && (!props.isOwnOnly || hasChart(row)));
  const [searched, setSearched] = useState<{ id: string; name: string }>();
  const chosen =
    known.find(({ id }) => id === patient)?.person ?? (searched?.id === patient ? searched : undefined);
  const { found: matches, isSimilar } = findPatients(known, text, ({ person }) => person);
  const found = (duplicate === undefined ? matches : otherRecords(duplicate, matches, rows))
    .filter((row) => text.trim() !== '' || props.isOwnOnly || !hasChart(row))
    .slice(0, SHOWN_MAX);
  const isCard = isWholeCard(text);
  const nameOf = (id: string): string => known.find((row) => row.id === id)?.person.name ?? '';
  const choose = (id: string, name = nameOf(id)): void => {
    setText(id);
    onChange(id, name);
  };
  const isSearching = !isCard && patient === '' && text.trim() !== '';
  const isStranger =
    isSearching && isWhole && ended.state.kind === 'ready' && (found.length === 0 || isSimilar);
  return (
    <div class="stack">
      <TextField
        name="patient"
        label={t(duplicate === undefined ? 'doctor.request.patient' : 'desk.compare.survivor')}
        hint={t(duplicate === undefined ? 'doctor.request.patient.hint' : 'desk.compare.hint')}
        value={chosen !== undefined && text === patient ? chosen.name : text}
        onInput={(next) => {
          setText(next);
          const id = parseAccountNumber(next);
          onChange(id, nameOf(id));
        }}
        lengthMax={SCANNED_LENGTH_MAX}
      />
      {isCard ? <CardHolder key={text} card={text} onFound={choose} /> : null}
      {patient !== '' && chosen === undefined && props.naming !== undefined ? (
        <TextField
          name="name"
          label={t('doctor.emergency.name')}
          isOptional
          lengthMax={120}
          {...props.naming}
        />
      ) : null}
      {patient !== '' || found.length === 0 ? null : (
        <div class="field">
          <p class="hint">{t(isSimilar ? 'doctor.patients.similar' : 'doctor.request.known')}</p>
          <ul class="picks" aria-label={t('doctor.request.known')}>
            {found.map(({ id, person }) => (
              <li key={id}>
                <Button kind="secondary" onClick={() => choose(id)}>
                  <Literal>{person.name}</Literal>
                  <span class="soft">
                    {' '}
                    <Literal>{identityText(person)}</Literal>
                  </span>
                </Button>
              </li>
            ))}
          </ul>
        </div>
      )}
      <p aria-live="polite">
        {isStranger ? t(props.isOwnOnly ? 'doctor.patients.unfound' : 'doctor.request.stranger') : null}
      </p>
      {props.isOwnOnly && isWhole && patient === ''
        ? teamsWithUnnamed(rows).map((team) => <MissingNames key={team} team={team} onFilled={reload} />)
        : null}
      {isSearching && needsEnded ? <OlderShares ended={ended} /> : null}
      {patient !== '' || props.isOwnOnly ? null : (
        <PatientSearch
          isEmergency={props.isEmergency}
          typed={text}
          onFound={(found) => {
            setSearched(found);
            choose(found.id, found.name);
          }}
        />
      )}
    </div>
  );
}

/** The teams whose rosters lack a name, so that one of their patients cannot be offered. */
const teamsWithUnnamed = (rows: readonly ListedPatient[]): string[] => [
  ...new Set(rows.flatMap(({ person, teams }) => (person.name === '' ? teams.map(({ team }) => team) : []))),
];

/** The other patients, beginning with those who share the most words of a patient's name, or her date of birth. */
function otherRecords(patient: string, rows: ListedPatient[], all: ListedPatient[]): ListedPatient[] {
  const wordsOf = (name = ''): string[] => name.toLowerCase().match(/[^\s,]+/g) ?? [];
  const own = all.find(({ id }) => id === patient)?.person;
  const ownWords = new Set(wordsOf(own?.name));
  const shared = ({ person: { name, born } }: ListedPatient): number =>
    wordsOf(name).filter((word) => ownWords.has(word)).length +
    { same: 1, compatible: 0.5, different: 0, unknown: 0 }[compareBirthDates(born, own?.born)];
  return rows.filter(({ id }) => id !== patient).toSorted((a, b) => shared(b) - shared(a));
}

/** Looks up the holder of a scanned card. This grants no access. */
export function CardHolder({ card, onFound }: { card: string; onFound: (patient: string) => void }) {
  const state = useCall('desk.getCardHolder', { card });
  useEffect(() => {
    if (state.kind === 'ready') onFound(state.value);
  }, [state.kind]);
  return <CallResult state={state}>{() => null}</CallResult>;
}
