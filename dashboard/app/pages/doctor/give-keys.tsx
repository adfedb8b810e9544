import { useState } from 'preact/hooks';
import { Button, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import type { PatientRow } from '../../worker/doctor/patients.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { patientNameText } from '../common/name-text.ts';

/**
 * Lets a doctor decide whether to give the record's keys to the new holder of a recovered patient account.
 */
export function GiveKeys({ row, onDone }: { row: PatientRow; onDone: OnCommitted }) {
  const [isAsked, setAsked] = useState(false);
  const name = patientNameText(row.person, row.id);
  return (
    <Notice tone="wait" title={t('doctor.seal.title', { name })}>
      <p>{t('doctor.seal.text')}</p>
      <div class="actions">
        <Button kind="secondary" onClick={() => setAsked(true)}>
          {t('doctor.seal.action')}
        </Button>
      </div>
      {isAsked ? (
        <ConfirmDialog
          title={t('doctor.seal.action')}
          call="doctor.giveKeys"
          input={{ patient: row.id }}
          action={t('doctor.seal.confirm')}
          kind="primary"
          onClose={() => setAsked(false)}
          onDone={onDone}
        >
          <p>{t('doctor.seal.warning', { name })}</p>
        </ConfirmDialog>
      ) : null}
    </Notice>
  );
}
