import { useState } from 'preact/hooks';
import {
  ErrorMessage,
  FileField,
  Literal,
  Loading,
  Notice,
  PageLayout,
  SummaryList,
  Time,
  type SummaryRow,
} from '../../design/index.ts';
import { useCheck } from '../../state/use-check.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

type Proven = OutputOf<'account.checkUploadedProof'>;

/** Verifies a receipt, an audit or evidence in this browser. The file is not uploaded. */
export function Page() {
  const [chosen, setChosen] = useState<{ file: File }>();
  const verify = useCheck('account.checkUploadedProof', chosen);
  const proven = verify.answer;
  return (
    <PageLayout title={t('public.verify.title')} lead={t('public.verify.lead')}>
      <FileField
        name="proof"
        label={t('public.verify.file')}
        hint={t('public.verify.file.hint')}
        onChoose={([file]) => setChosen(file && { file })}
      />
      {verify.isRunning ? <Loading what={t('public.verify.working')} /> : null}
      {verify.error === undefined ? null : verify.error.code === 'unreachable' ? (
        <ErrorMessage error={verify.error} onRetry={() => setChosen(chosen && { ...chosen })} />
      ) : (
        <>
          <Notice tone="halt" title={t('public.verify.not')} />
          <ErrorMessage error={verify.error} />
        </>
      )}
      {chosen === undefined || proven === undefined ? null : (
        <Notice tone="good" title={t('public.verify.holds', { name: chosen.file.name })}>
          <p>{t(`public.verify.${proven.kind}`)}</p>
          <SummaryList rows={rowsOf(proven)} />
        </Notice>
      )}
      <p class="soft">{t('public.verify.trust')}</p>
    </PageLayout>
  );
}

function rowsOf(proven: Proven): SummaryRow[] {
  const code = (text: string) => <Literal isCode>{text}</Literal>;
  const block = { label: t('public.verify.block'), value: proven.height };
  switch (proven.kind) {
    case 'receipt':
    case 'emergency':
      return [
        block,
        { label: t('public.verify.time'), value: <Time atMs={proven.timeMs} withSeconds /> },
        { label: t('public.verify.delegate'), value: code(proven.delegate) },
        { label: t('public.verify.patient'), value: code(proven.patient) },
        { label: t('public.verify.records'), value: proven.records.length },
        { label: t('public.verify.nodes'), value: <Literal>{listText(proven.nodes)}</Literal> },
        { label: t('public.verify.access'), value: code(proven.access) },
      ];
    case 'audit':
      return [
        block,
        { label: t('public.verify.time'), value: <Time atMs={proven.timeMs} withSeconds /> },
        { label: t('public.verify.patient'), value: code(proven.patient) },
        { label: t('public.verify.lines'), value: proven.lines },
      ];
    case 'false-conversion':
      return [
        block,
        { label: t('public.verify.node'), value: <Literal>{proven.node}</Literal> },
        { label: t('public.verify.access'), value: code(proven.access) },
      ];
    case 'two-certificates':
      return [
        block,
        { label: t('public.verify.nodes'), value: <Literal>{listText(proven.nodes)}</Literal> },
        { label: t('public.verify.blocks'), value: code(proven.blocks.join(' ')) },
      ];
  }
}
