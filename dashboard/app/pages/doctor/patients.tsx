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
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { PatientLine } from '../../worker/doctor/patients.ts';
import { said } from '../../words/reading/said.ts';
import { isNamed } from '../../words/name-match.ts';
import { t } from '../../words/translate.ts';
import { Ready } from '../parts/ready.tsx';
import { patientText } from '../parts/names.ts';
import { Outcome } from '../parts/outcome.tsx';
import { TheirRecovery } from '../parts/their-recovery.tsx';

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
                .filter(({ isBeingRecovered }) => isBeingRecovered)
                .map(({ id, person }) => (
                  <TheirRecovery key={id} person={id} name={patientText(person, id)} onDone={onDone} />
                ))}
              {list
                .filter(({ isSealedOut, isGuardianSealedOut }) => isSealedOut || isGuardianSealedOut)
                .map((line) => (
                  <SealAgain key={line.id} line={line} onDone={onDone} />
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

/** A patient who lost her keys got new ones, or a guardian has none: whoever is in charge seals the record to them. */
function SealAgain({ line, onDone }: { line: PatientLine; onDone: (done: { height: number }) => void }) {
  const seal = useAction('doctor.seal-again');
  const name = patientText(line.person, line.id);
  const run = async (): Promise<void> => {
    const done = await seal.run({ patient: line.id });
    if (done !== undefined) onDone(done);
  };
  return (
    <Notice tone="wait" title={t(line.isSealedOut ? 'doctor.seal.title' : 'doctor.seal.guardian', { name })}>
      <p>{t(line.isSealedOut ? 'doctor.seal.text' : 'doctor.seal.guardian.text')}</p>
      <Outcome of={seal} working={t('doctor.seal.working')} />
      <div class="actions">
        <Button isBusy={seal.isRunning} onClick={() => void run()}>
          {t(line.isSealedOut ? 'doctor.seal.action' : 'doctor.seal.guardian.action')}
        </Button>
      </div>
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
