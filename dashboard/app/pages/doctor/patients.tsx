import { useState } from 'preact/hooks';
import {
  Agreed,
  Button,
  Data,
  Empty,
  Link,
  Notice,
  Page as Frame,
  Table,
  Tag,
  TextField,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { PatientLine } from '../../worker/doctor/patients.ts';
import { said } from '../../i18n/format-phrase.ts';
import { isNamed } from '../../i18n/name-match.ts';
import { t } from '../../i18n/translate.ts';
import { Ready } from '../common/call-result.tsx';
import { patientText } from '../common/name-text.ts';
import { Question } from '../common/confirm-dialog.tsx';

/** Everybody this doctor is or was in charge of. */
export function Page() {
  const patients = useCall('doctor.patients', undefined);
  const [height, setHeight] = useState<number>();
  const [name, setName] = useState('');
  const onDone = (done: { height: number }): void => {
    setHeight(done.height);
    patients.reload();
  };
  return (
    <Frame
      title={t('doctor.patients.title')}
      lead={t('doctor.patients.lead')}
      isWide
      actions={
        <Link to="/doctor/requests/new" kind="secondary">
          {t('doctor.patients.other')}
        </Link>
      }
    >
      <Agreed height={height} />
      <Ready state={patients}>
        {(list) =>
          list.length === 0 ? (
            <Empty title={t('doctor.patients.none')}>
              <p>{t('doctor.patients.none.text')}</p>
            </Empty>
          ) : (
            <>
              {list
                .filter(({ isSealedOut }) => isSealedOut)
                .map((line) => (
                  <GiveKeys key={line.id} line={line} onDone={onDone} />
                ))}
              <div class="filters" role="search">
                <TextField
                  name="patient-name"
                  type="search"
                  label={t('doctor.patients.search')}
                  value={name}
                  onInput={setName}
                />
              </div>
              <List patients={list.filter(({ person, id }) => isNamed(patientText(person, id), name))} />
            </>
          )
        }
      </Ready>
    </Frame>
  );
}

/** A patient's account was recovered: the doctor decides whether its new holder gets the record. */
function GiveKeys({ line, onDone }: { line: PatientLine; onDone: (done: { height: number }) => void }) {
  const [isAsked, setAsked] = useState(false);
  const name = patientText(line.person, line.id);
  return (
    <Notice tone="wait" title={t('doctor.seal.title', { name })}>
      <p>{t('doctor.seal.text')}</p>
      <div class="actions">
        <Button kind="secondary" onClick={() => setAsked(true)}>
          {t('doctor.seal.action')}
        </Button>
      </div>
      {isAsked ? (
        <Question
          title={t('doctor.seal.action')}
          call="doctor.give-keys"
          input={{ patient: line.id }}
          action={t('doctor.seal.confirm')}
          kind="primary"
          onClose={() => setAsked(false)}
          onDone={(done) => {
            setAsked(false);
            onDone(done);
          }}
        >
          <p>{t('doctor.seal.warning', { name })}</p>
        </Question>
      ) : null}
    </Notice>
  );
}

function List({ patients }: { patients: readonly PatientLine[] }) {
  if (patients.length === 0) return <Empty title={t('doctor.patients.unfound')} />;
  return (
    <Table
      caption={t('doctor.patients.title')}
      isCaptionHidden
      rows={patients}
      keyOf={({ id }) => id}
      columns={[
        {
          id: 'patient',
          label: t('doctor.column.patient'),
          isHead: true,
          sort: ({ person, id }) => patientText(person, id),
          cell: ({ person, id, state }) =>
            state === 'in-charge' ? (
              <Link to={`/doctor/patients/${id}`}>
                <Data>{patientText(person, id)}</Data>
              </Link>
            ) : person.name === '' && state !== 'ended' ? (
              t('doctor.patients.unnamed')
            ) : (
              <Data>{patientText(person, id)}</Data>
            ),
        },
        {
          id: 'born',
          label: t('doctor.column.born'),
          sort: ({ person }) => person.born ?? '',
          cell: ({ person }) => <Data>{said({ date: person.born })}</Data>,
        },
        { id: 'home', label: t('doctor.column.home'), cell: ({ home }) => <Data>{home}</Data> },
        {
          id: 'state',
          label: t('doctor.column.state'),
          cell: ({ state }) => (
            <Tag tone={state === 'in-charge' ? 'good' : state === 'ended' ? 'plain' : 'wait'}>
              {t(`doctor.patients.${state}`)}
            </Tag>
          ),
        },
      ]}
    />
  );
}
