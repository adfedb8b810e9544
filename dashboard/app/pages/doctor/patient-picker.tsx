import '../record/record.css';
import { useEffect, useState } from 'preact/hooks';
import { Button, Literal, TextField } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { PatientSearch } from '../common/patient-search.tsx';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';

const SHOWN_MAX = 6;
const WHOLE_CARD = /^PHR1\w{112}$/i;

/**
 * Whom it is about: somebody of whom something was shared with this doctor, by any part of the name, whoever has a card, or a document.
 * `patient`: hex, empty while nobody is chosen.
 */
export function PatientPicker(props: {
  patient: string;
  onChange: (patient: string) => void;
  /** The field below a card of somebody whose name is not known. */
  naming: { value: string; onInput: (name: string) => void; hint: string };
  isEmergency?: boolean;
}) {
  const { patient, onChange } = props;
  const state = useCall('doctor.known-patients', undefined);
  const [text, setText] = useState(patient);
  const known = state.kind === 'ready' ? state.value : [];
  const [searched, setSearched] = useState<{ id: string; name: string }>();
  const chosen =
    known.find(({ id }) => id === patient)?.person ?? (searched?.id === patient ? searched : undefined);
  const found = known.filter(({ person }) => matchesName(person.name, text)).slice(0, SHOWN_MAX);
  const isCard = WHOLE_CARD.test(text.replaceAll(/[\s-]/g, ''));
  const choose = (id: string): void => {
    setText(id);
    onChange(id);
  };
  const isStranger =
    !isCard && state.kind === 'ready' && patient === '' && text.trim() !== '' && found.length === 0;
  return (
    <div class="stack">
      <TextField
        name="patient"
        label={t('doctor.request.patient')}
        hint={t('doctor.request.patient.hint')}
        value={chosen !== undefined && text === patient ? chosen.name : text}
        onInput={(next) => {
          setText(next);
          onChange(parseAccountNumber(next));
        }}
        lengthMax={SCANNED_LENGTH_MAX}
      />
      {isCard ? <CardHolder key={text} card={text} onFound={choose} /> : null}
      {patient !== '' && chosen === undefined && state.kind !== 'loading' ? (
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
          <p class="hint">{t('doctor.request.known')}</p>
          <ul class="picks" aria-label={t('doctor.request.known')}>
            {found.map(({ id, person }) => (
              <li key={id}>
                <Button kind="secondary" onClick={() => choose(id)}>
                  <Literal>{person.name}</Literal>
                  {person.born === '' ? null : (
                    <span class="soft"> {formatPhrase({ date: person.born })}</span>
                  )}
                </Button>
              </li>
            ))}
          </ul>
        </div>
      )}
      <p aria-live="polite">{isStranger ? t('doctor.request.stranger') : null}</p>
      {patient !== '' ? null : (
        <PatientSearch
          isEmergency={props.isEmergency}
          onFound={(found) => {
            setSearched(found);
            choose(found.id);
          }}
        />
      )}
    </div>
  );
}

/** Looks up whose card was scanned. This gives no access. */
function CardHolder({ card, onFound }: { card: string; onFound: (patient: string) => void }) {
  const state = useCall('desk.card-holder', { card });
  useEffect(() => {
    if (state.kind === 'ready') onFound(state.value);
  }, [state.kind]);
  return <CallResult state={state}>{() => null}</CallResult>;
}
