import { useState } from 'preact/hooks';
import { Button, Dialog, Form, SubmitRow, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { IdentityFields } from '../common/identity-fields.tsx';
import { identityErrors } from './identity-errors.ts';

/** Sets the name and date of birth in an unclaimed patient's chart, which administrators cannot write to. */
export function ChartName({ patient, onDone }: { patient: string; onDone: OnCommitted }) {
  const [isOpen, setOpen] = useState(false);
  const [values, setValues] = useState({ family: '', given: '', birthDate: '' });
  const [problems, setProblems] = useState<FieldError[]>([]);
  const save = useAction('desk.setChartName');
  const submit = async (): Promise<void> => {
    const found = identityErrors(values);
    setProblems(found);
    const saved = found.length === 0 ? await save.run({ patient, ...values }) : undefined;
    if (saved === undefined) return;
    setOpen(false);
    onDone(saved);
  };
  return (
    <>
      <Button kind="secondary" onClick={() => setOpen(true)}>
        {t('desk.name')}
      </Button>
      {isOpen ? (
        <Dialog
          isOpen
          isSheet
          title={t('desk.name')}
          closeLabel={t('design.cancel')}
          onClose={() => setOpen(false)}
        >
          <Form isCompact onSubmit={submit} problems={problems}>
            <p>{t('desk.name.text')}</p>
            <IdentityFields
              values={values}
              onChange={setValues}
              labelOf={(field) => t(`doctor.find.${field}`)}
              problems={problems}
            />
            <ActionStatus of={save} working={t('design.commit.waiting')} />
            <SubmitRow label={t('administrator.correct.save')} isBusy={save.isRunning} />
          </Form>
        </Dialog>
      ) : null}
    </>
  );
}
