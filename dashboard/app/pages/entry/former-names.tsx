import { useState } from 'preact/hooks';
import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/** Lets a patient or her administrators stop the search by her former surnames. It shows nothing if she has none. */
export function FormerNames({ patient }: { patient: string }) {
  const state = useCall('entry.mayForgetFormerNames', { patient });
  const [isAsked, setAsked] = useState(false);
  if (state.kind !== 'ready' || !state.value) return null;
  const label = t('entry.details.forget');
  return (
    <div class="actions">
      <Button kind="secondary" onClick={() => setAsked(true)}>
        {label}
      </Button>
      {isAsked ? (
        <ConfirmDialog
          title={label}
          action={label}
          call="entry.forgetFormerNames"
          input={{ patient }}
          onClose={() => setAsked(false)}
          onDone={state.reload}
        >
          <p>{t('entry.details.forget.text')}</p>
        </ConfirmDialog>
      ) : null}
    </div>
  );
}
