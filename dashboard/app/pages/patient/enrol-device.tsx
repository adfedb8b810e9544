import { useState } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  CommitNotice,
  CopyCode,
  ErrorSummary,
  fieldErrorIf,
  Panel,
  QrCode,
  SelectField,
  SubmitRow,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { minuteText } from '../../i18n/format.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { textFor } from './ward-text.ts';

const WRITABLE = ['vital-signs', 'laboratory', 'device', 'other'];
const AHEAD = ['1', '3', '6', '12'] as const;

/**
 * Enrols a device: shows a code for it, accepts its response, and sets what it may write. The code and the
 * response are typed or scanned.
 */
export function EnrolDevice({ patient, onDone }: { patient: string; onDone: () => void }) {
  const invite = useAction('patient.createDeviceInvitation');
  const [code, setCode] = useState<{ code: string; expiresAtMs: number }>();
  const [height, setHeight] = useState<number>();
  const ask = async (): Promise<void> => {
    setHeight(undefined);
    setCode(await invite.run({ patient }));
  };
  const done = (at: number): void => {
    setCode(undefined);
    setHeight(at);
    onDone();
  };
  return (
    <Panel title={t('patient.devices.enrol')}>
      <CommitNotice height={height} what={textFor(patient, 'patient.devices.added')} />
      {code === undefined ? (
        <p>{textFor(patient, 'patient.devices.intro')}</p>
      ) : (
        <h3>{t('patient.devices.step.1')}</h3>
      )}
      {code === undefined ? (
        <Button kind="secondary" isBusy={invite.isRunning} onClick={() => void ask()}>
          {t('patient.devices.invite')}
        </Button>
      ) : (
        <div class="stack">
          <QrCode text={code.code} />
          <CopyCode code={code.code} label={t('patient.devices.code')} />
          <p class="soft">{t('patient.devices.code.until', { time: minuteText(code.expiresAtMs) })}</p>
          <div class="actions">
            <Button kind="secondary" isBusy={invite.isRunning} onClick={() => void ask()}>
              {t('patient.devices.invite.again')}
            </Button>
          </div>
          <Answer key={code.code} patient={patient} onDone={done} />
        </div>
      )}
      <ActionStatus of={invite} />
    </Panel>
  );
}

function Answer({ patient, onDone }: { patient: string; onDone: (height: number) => void }) {
  const enrol = useAction('patient.completeDeviceEnrolment');
  const [answer, setAnswer] = useState('');
  const [categories, setCategories] = useState(['vital-signs']);
  const [ahead, setAhead] = useState<(typeof AHEAD)[number]>('3');
  const [problems, setProblems] = useState<FieldError[]>([]);
  const send = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const found = [
      ...fieldErrorIf(answer.trim() === '', 'answer', t('patient.devices.answer.wrong')),
      ...fieldErrorIf(categories.length === 0, 'writes', t('patient.devices.categories.wrong')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    const done = await enrol.run({ patient, answer, categories, monthsAhead: Number(ahead) });
    if (done !== undefined) onDone(done.height);
  };
  return (
    <form noValidate onSubmit={(event) => void send(event)}>
      <h3>{t('patient.devices.step.2')}</h3>
      <ErrorSummary problems={problems} />
      <TextArea
        name="answer"
        label={t('patient.devices.answer')}
        problems={problems}
        value={answer}
        onInput={setAnswer}
      />
      <CheckboxesField
        name="writes"
        label={t('patient.devices.categories')}
        problems={problems}
        values={categories}
        onChange={setCategories}
        choices={WRITABLE.map((value) => ({ value, label: categoryName(value) }))}
      />
      <SelectField
        name="ahead"
        label={t('patient.devices.ahead')}
        value={ahead}
        onChange={setAhead}
        options={AHEAD.map((value) => ({
          value,
          label: t('patient.devices.ahead.months', { count: Number(value) }),
        }))}
      />
      <ActionStatus of={enrol} working={t('design.commit.waiting')} />
      <SubmitRow label={t('patient.devices.add')} isBusy={enrol.isRunning} />
    </form>
  );
}
