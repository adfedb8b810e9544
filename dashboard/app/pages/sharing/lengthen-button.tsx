import { calendarDay } from '#base';
import { useState } from 'preact/hooks';
import { Button, DateField, Dialog, fieldErrorIf } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { ShareRow } from '../../worker/sharing/share-calls.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { DAYS_MAX, endOfDayMs } from './share-values.ts';

const DAYS_PROPOSED = 30;

interface LengthenProps {
  /** Empty for the reader's own record. */
  patient: string;
  share: ShareRow;
  /** The recipient's name. */
  name: string;
  onDone: (result: { height: number }) => void;
}

/** Moves the end of a share to a later day. */
export function LengthenButton(props: LengthenProps) {
  const { share, name } = props;
  const [isOpen, setOpen] = useState(false);
  const close = (): void => setOpen(false);
  const mayLengthen = share.mayLengthen && calendarDay(share.expiresAtMs) < calendarDay(Date.now(), DAYS_MAX);
  return (
    <>
      {mayLengthen ? (
        <Button kind="secondary" label={`${t('sharing.lengthen')}: ${name}`} onClick={() => setOpen(true)}>
          {t('sharing.lengthen')}
        </Button>
      ) : null}
      {isOpen ? (
        <Dialog
          isOpen
          title={t('sharing.lengthen.title', { name })}
          onClose={close}
          closeLabel={t('design.cancel')}
        >
          <LengthenForm
            {...props}
            onDone={(result) => {
              close();
              props.onDone(result);
            }}
          />
        </Dialog>
      ) : null}
    </>
  );
}

function LengthenForm({ patient, name, onDone, ...props }: LengthenProps) {
  // The list shows the new share as soon as its first part is given, which must not change the form.
  const [{ id: grant, expiresAtMs, isWholeHistory, includesNew, mayTreat }] = useState(props.share);
  const [min, max] = [calendarDay(expiresAtMs, 1), calendarDay(Date.now(), DAYS_MAX)];
  const proposed = calendarDay(expiresAtMs, DAYS_PROPOSED);
  const form = useDraft(`lengthen:${grant}`, { until: proposed < max ? proposed : max }, { label: null });
  const { until } = form.values;
  const date = dateText(expiresAtMs);
  return (
    <DraftForm
      form={form}
      call="share.lengthenShare"
      check={() => fieldErrorIf(until < min || until > max, 'until', t('sharing.lengthen.wrong', { date }))}
      input={(submission) => ({ patient, grant, expiresAtMs: endOfDayMs(until), submission })}
      onSent={onDone}
      title={t('sharing.lengthen.title', { name })}
      action={t('sharing.lengthen')}
      working={t('design.commit.waiting')}
    >
      <p>{t('sharing.lengthen.text', { date })}</p>
      {isWholeHistory && (includesNew || mayTreat) ? <p>{t('sharing.lengthen.whole')}</p> : null}
      <DateField {...form.bind('until')} label={t('sharing.lengthen.until')} {...{ min, max }} />
    </DraftForm>
  );
}
