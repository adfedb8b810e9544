import './welcome-sheet.css';
import { Button, Literal, Notice, PageLayout, QrCode } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { networkStatus } from '../../state/network.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { homeOrigin } from '../../state/guest.ts';
import { CallResult } from '../common/call-result.tsx';
import { roleText } from './status-tag.tsx';
import { ActorName } from './actor-name.tsx';

const STEPS = ['open', 'sign-in', 'check', 'recovery'] as const;

/**
 * A handout that says that the account is active, where to sign in and what to do first. It contains no
 * secrets.
 */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'] ?? '';
  const person = useCall('administrator.getPerson', { id });
  return (
    <PageLayout
      title={t('administrator.slip.title')}
      lead={t('administrator.slip.lead')}
      actions={<Button onClick={() => window.print()}>{t('design.print')}</Button>}
    >
      <CallResult state={person} what={t('administrator.reading')}>
        {(detail) =>
          detail.state === 'active' ? (
            <WelcomeSheet detail={detail} />
          ) : (
            <Notice tone="halt" {...titleAndText('administrator.slip.not-active')} />
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function WelcomeSheet({ detail }: { detail: OutputOf<'administrator.getPerson'> }) {
  const { role, home, id } = detail;
  const address = homeOrigin();
  const network = networkStatus.value?.network;
  return (
    <section class="slip" aria-label={t('administrator.slip.title')}>
      <div class="slip-head">
        <p>
          <Literal>{home}</Literal>
          {network === undefined ? null : (
            <>
              {' · '}
              <Literal>{network}</Literal>
            </>
          )}
        </p>
        <p>
          {t('administrator.slip.made')} <Literal>{dateText(Date.now())}</Literal>
        </p>
      </div>
      <p class="slip-name">
        <ActorName {...detail} />
      </p>
      <p>{t('administrator.slip.active', { role: roleText(role) })}</p>
      <div class="slip-body">
        <ol>
          {STEPS.map((step) => (
            <li key={step}>{t(`administrator.slip.step.${step}`)}</li>
          ))}
        </ol>
        <div class="stack">
          <QrCode text={address} />
          <p>
            <Literal isCode>{address}</Literal>
          </p>
        </div>
      </div>
      <p class="small">
        {t('administrator.profile.id')}: <Literal isCode>{id}</Literal>
      </p>
      <p class="small soft">{t('administrator.slip.secret')}</p>
    </section>
  );
}
