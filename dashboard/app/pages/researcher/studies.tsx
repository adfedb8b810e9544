import { EmptyState, Link, Literal, PageLayout, Panel, SummaryList } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';

type Study = OutputOf<'researcher.listStudies'>[number];

/** The researcher's studies, derived from the purposes of the shares received. */
export function Page() {
  const studies = useCall('researcher.listStudies', undefined);
  return (
    <PageLayout
      isWide
      title={t('researcher.studies.title')}
      lead={t('researcher.studies.lead')}
      actions={
        <Link kind="primary" to="/researcher/ask">
          {t('researcher.ask.title')}
        </Link>
      }
    >
      <CallResult state={studies} what={t('researcher.reading')}>
        {(all) =>
          all.length === 0 ? (
            <EmptyState {...titleAndText('researcher.studies.empty')} />
          ) : (
            <div class="grid">
              {all.map((study) => (
                <StudyItem key={`${study.gap}/${study.code}/${study.protocol}`} study={study} />
              ))}
            </div>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function StudyItem({ study }: { study: Study }) {
  const { protocol, title, code, gap, shared } = study;
  if (gap !== undefined)
    return (
      <Panel>
        <h2>{t('researcher.study.unknown')}</h2>
        <SummaryList
          rows={[{ label: t(`researcher.study.${gap}`), value: <Literal>{shared.length}</Literal> }]}
        />
      </Panel>
    );
  const live = shared.filter(({ state }) => state === 'live');
  const patients = new Set(live.map(({ patient }) => patient)).size;
  return (
    <Panel>
      <h2>
        {protocol === '' ? (
          t('researcher.study.without')
        ) : (
          <Link to={`/researcher/studies/${encodeURIComponent(protocol)}`}>
            {title === '' ? <Literal>{protocol}</Literal> : <Literal>{title}</Literal>}
          </Link>
        )}
      </h2>
      <SummaryList
        rows={[
          {
            label: t('researcher.study.protocol'),
            value: protocol === '' ? t('design.unknown') : <Literal isCode>{protocol}</Literal>,
          },
          { label: t('researcher.study.purpose'), value: purposeText(code) },
          {
            label: t('researcher.study.patients'),
            value: t('researcher.study.patients.text', { count: patients }),
          },
          { label: t('researcher.study.over'), value: <Literal>{shared.length - live.length}</Literal> },
        ]}
      />
    </Panel>
  );
}

/** The display name of a v3-ActReason code. */
export function purposeText(code: string) {
  if (code === 'HRESCH') return t('researcher.purpose.HRESCH');
  return code === '' ? t('design.unknown') : <Literal isCode>{code}</Literal>;
}
