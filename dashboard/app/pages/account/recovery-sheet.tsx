import { useState } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  CopyCode,
  Literal,
  Notice,
  QrCode,
  SummaryList,
  type FieldError,
} from '../../design/index.ts';
import { lastPerson } from '../../state/session.ts';
import { t } from '../../i18n/translate.ts';
import { homeOrigin } from '../../state/guest.ts';
import './recovery-sheet.css';

/** The recovery code, to be printed or written down. Its texts are in the `public` catalogue. */
export function RecoverySheet(props: {
  code: string;
  /** The account number, in hex. */
  person: string;
  /**
   * The holder's details, passed by pages that work signed out. Unknown details are left blank to be filled
   * in by hand.
   */
  holder?: { name: string; account: string };
  onDone: () => void;
  doneLabel?: string;
}) {
  const [ticked, setTicked] = useState<readonly 'kept'[]>([]);
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const { name = '', account = '' } = props.holder ?? lastPerson.value ?? {};
  const entry = (text: string) => (text === '' ? <span class="recovery-blank" /> : <Literal>{text}</Literal>);
  const go = (): void => {
    if (ticked.includes('kept')) props.onDone();
    else setProblems([{ field: 'kept', text: t('public.sheet.tick') }]);
  };
  return (
    <>
      <section class="recovery-sheet" aria-labelledby="sheet-title">
        <h2 id="sheet-title">{t('public.sheet.title')}</h2>
        <p>{t('public.sheet.text')}</p>
        <SummaryList
          rows={[
            { label: t('account.person'), value: entry(name) },
            { label: t('account.name.label'), value: entry(account) },
          ]}
        />
        <div class="recovery-columns">
          <div>
            <p id="recovery-code" class="recovery-code" translate={false} dir="ltr">
              {props.code.split('-').map((group, i) => (
                <span key={i}>{group}</span>
              ))}
            </p>
            <p>
              {t('public.sheet.where')} <Literal>{`${homeOrigin()}/recover`}</Literal>
            </p>
            <p class="soft small">
              {t('public.sheet.number')} <Literal isCode>{props.person}</Literal>
            </p>
          </div>
          <QrCode text={props.code} />
        </div>
      </section>
      <Notice tone="wait" text={t('public.sheet.warning')} />
      <div class="actions no-print">
        <Button onClick={() => window.print()}>{t('design.print')}</Button>
        <CopyCode isBare code={props.code} label={t('public.sheet.title')} />
      </div>
      <div class="no-print">
        <CheckboxesField
          name="kept"
          label={t('public.sheet.sure')}
          values={ticked}
          onChange={setTicked}
          choices={[{ value: 'kept', label: t('public.sheet.kept') }]}
          problems={problems}
        />
        <Button onClick={go}>{props.doneLabel ?? t('design.continue')}</Button>
      </div>
    </>
  );
}
