import { CopyCode, Link, Literal, PageLayout, SummaryList } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';

const PROMISES = ['keys', 'stores', 'reads', 'code', 'habit'] as const;

/** Explains what this node is, what it can do with its data, and what it cannot be trusted with. */
export function Page() {
  const node = useCall('account.describeNode', undefined);
  const agreed = useCall('account.getGrantThreshold', undefined);
  return (
    <PageLayout title={t('public.about.title')} lead={t('public.about.lead')}>
      {PROMISES.map((each) => (
        <section key={each}>
          <h2>{t(`public.about.${each}`)}</h2>
          <p>{t(`public.about.${each}.text`)}</p>
        </section>
      ))}
      <h2>{t('public.about.facts')}</h2>
      <CallResult state={node}>
        {({ name, institutions, quorum, version, chainId }) => (
          <CallResult state={agreed}>
            {({ grantThresholdMin }) => (
              <SummaryList
                rows={[
                  { label: t('public.about.institution'), value: <Literal>{name}</Literal> },
                  {
                    label: t('public.about.members'),
                    value: <Literal>{listText(institutions.map((one) => one.name))}</Literal>,
                  },
                  {
                    label: t('public.about.quorum'),
                    value: t('public.about.of', { quorum, total: institutions.length }),
                  },
                  {
                    label: t('public.about.proxies'),
                    value: t('public.about.of', { quorum: grantThresholdMin, total: institutions.length }),
                  },
                  { label: t('public.about.version'), value: <Literal>{version}</Literal> },
                  {
                    label: t('public.about.chain'),
                    value: <CopyCode code={chainId} label={t('public.about.chain')} />,
                  },
                ]}
              />
            )}
          </CallResult>
        )}
      </CallResult>
      <p>
        <Link to="/network">{t('public.about.network')}</Link>
      </p>
    </PageLayout>
  );
}
