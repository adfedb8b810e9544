import { useState } from 'preact/hooks';
import { authorsPhrase, joinPhrases } from '#client/clinical';
import { Button, Link, Literal, Panel, SummaryList } from '../../design/index.ts';
import { PhoneNumber } from '../../design/phone-number.tsx';
import { categoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { KeyInformationView } from '../../worker/record/key-information.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { CallResult } from '../common/call-result.tsx';
import { formPath, type ChartLocation } from './chart-location.ts';

/** The overview's panel with the patient's phone, address and smoking status. `categories` are those of a share. */
export function PersonalDetails(props: {
  chart: ChartLocation;
  view: KeyInformationView;
  categories: readonly string[] | undefined;
}) {
  const { chart, view, categories } = props;
  const { contact, address, gap } = view.banner;
  const isShared = chart.reader === 'colleague';
  const hasSmoking = !isShared || categories?.includes('social-history') === true;
  if (view.proof === null || (!hasSmoking && !address)) return null;
  const none = t(gap === null && !isShared ? 'entry.details.none' : 'design.unknown');
  const edit = (
    <Link to={formPath(chart.base, 'details')} label={t('entry.details.title')}>
      {t('entry.change')}
    </Link>
  );
  return (
    <Panel title={categoryName('demographics')} icon="account" actions={isShared ? null : edit}>
      <SummaryList
        rows={[
          { label: t('clinical.banner.contact'), value: contact ? <PhoneNumber phone={contact} /> : none },
          { label: t('entry.details.address'), value: address ? <Literal>{address}</Literal> : none },
          hasSmoking && {
            label: t('entry.menu.smoking'),
            value: <Smoking chart={chart} isOnRequest={isShared || view.checkpoint !== undefined} />,
          },
        ]}
      />
    </Panel>
  );
}

/** A panel has the status among its parts. */
const answerText = ({ value, parts, head }: ResourceDisplayView): string =>
  formatPhrase(value) ||
  formatPhrase(
    joinPhrases(
      parts.map((part) => joinPhrases([part.name, part.value], ': ')),
      '; ',
    ),
  ) ||
  formatPhrase(head);

/** The search waits for a request where it would read a long chart's whole log, or involve other institutions. */
function Smoking({ chart: { chartRef, base }, isOnRequest }: { chart: ChartLocation; isOnRequest: boolean }) {
  const [isAsked, setAsked] = useState(false);
  const isWanted = isAsked || !isOnRequest;
  const state = useCall('entry.getSmoking', chartRef, isWanted);
  const ask = (): void => {
    setAsked(true);
    if (isWanted) state.reload();
  };
  // The chart already reports a lost connection, so only a requested search shows its error.
  if (!isWanted || (state.kind === 'failed' && !isAsked))
    return (
      <Button kind="quiet" onClick={ask}>
        {t('entry.smoking.show')}
      </Button>
    );
  return (
    <CallResult state={state}>
      {({ newest, isComplete }) => (
        <>
          {newest.map(({ record, read }) => (
            <div key={record}>
              <a href={`${base}/records/${record}`}>
                <Literal>{answerText(read)}</Literal>
              </a>
              <div class="soft small">
                {formatPhrase(joinPhrases([read.time, authorsPhrase(read.author && [read.author])]))}
              </div>
              {read.mayBeOtherPatient ? <p>{formatPhrase({ word: 'other-patient' })}</p> : null}
            </div>
          ))}
          {newest.length === 0 ? t(isComplete ? 'entry.smoking.none' : 'design.unknown') : null}
          {newest.length === 0 || isComplete ? null : <p class="soft small">{t('entry.smoking.partial')}</p>}
        </>
      )}
    </CallResult>
  );
}
