import { Button, DownloadButton, Literal, Notice, Time } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { OpeningReceipts, SharedGrant } from '../../worker/doctor/shared-with-me.ts';
import { listText } from '../../i18n/locale.ts';
import { isPrinting } from '../../i18n/relative-time.ts';
import { t } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';

/** The issuer of a share: a doctor, or the patient, whose name is in the share. */
export const issuerText = ({ issuer, issuerName, patient, person }: SharedGrant): string =>
  personNameText(issuer === patient ? person.name : issuerName, issuer);

/** The openings under a share since the sign-in. Undefined until there is one. */
export function useOpenings(grant: string, isWanted = true): OpeningReceipts | undefined {
  const state = useCall('doctor.watchOpenings', { grant }, isWanted);
  return state.kind === 'ready' && state.value.count > 0 ? state.value : undefined;
}

/** The institutions that have acted as proxies, in alphabetical order. */
export const proxiesOf = (opened: OpeningReceipts | undefined): string[] =>
  [...new Set(opened?.receipts.flatMap(({ institutions }) => institutions))].toSorted();

/** Shown below every page of a share: what has been opened so far. In print it also names the share, the reader and the time. */
export function Receipts(props: {
  share: SharedGrant;
  opened: OpeningReceipts | undefined;
  areProxiesNamed?: boolean;
}) {
  const { share, opened, areProxiesNamed = false } = props;
  if (opened === undefined) return null;
  // Reading the signal renews the time below when printing starts.
  void isPrinting.value;
  const { home, threshold } = share;
  const reader = session.value.kind === 'signed-in' ? session.value.person : undefined;
  return (
    <>
      <div class="print-only">
        <p>
          {t('doctor.granted.sheet')} <Literal>{listText([issuerText(share), home])}</Literal> ·{' '}
          {t('doctor.granted.sheet.reader')}{' '}
          <Literal>{personNameText(reader?.name ?? '', reader?.id ?? '')}</Literal> ·{' '}
          {t('doctor.granted.sheet.printed')} <Time atMs={Date.now()} />. {t('doctor.granted.sheet.limit')}
        </p>
        <p>{t('doctor.opened.block', { height: opened.height })}</p>
      </div>
      <ReceiptsPanel
        opened={opened}
        text={t('doctor.opened.line', { count: threshold })}
        areProxiesNamed={areProxiesNamed}
      />
    </>
  );
}

/**
 * How many records were opened through the institutions, with their receipts. `text` says what the patient is
 * told.
 */
export function ReceiptsPanel(props: { opened: OpeningReceipts; text: string; areProxiesNamed?: boolean }) {
  const { opened, text } = props;
  const { count, receipts, liars, refusals } = opened;
  const institutions = props.areProxiesNamed ? [] : proxiesOf(opened);
  return (
    <Notice tone={count === 0 ? 'wait' : 'plain'} title={t('doctor.opened.title', { count })}>
      <p>{count === 0 ? t('doctor.opened.nothing') : text}</p>
      {institutions.length === 0 ? null : (
        <p>
          {t('doctor.opened.institutions')} <Literal>{listText(institutions)}</Literal>
        </p>
      )}
      {refusals.length === 0 ? null : (
        <p>
          {t('doctor.opened.refusals')} <Literal>{listText(refusals)}</Literal>
        </p>
      )}
      {liars.length === 0 ? null : (
        <p>
          {t('doctor.opened.liars')} <Literal>{listText(liars)}</Literal>
        </p>
      )}
      {receipts.length === 0 ? null : (
        <details class="no-print">
          <summary>{t('doctor.opened.details')}</summary>
          <ol>
            {receipts.map(({ name, bytes, institutions: own }, i) => (
              <li key={name}>
                <Literal>{listText(own)}</Literal>{' '}
                <DownloadButton
                  kind="quiet"
                  file={() => Promise.resolve({ name, mediaType: 'application/json', bytes })}
                >
                  {t('doctor.opened.receipt')}
                  {receipts.length > 1 ? ` (${i + 1}/${receipts.length})` : null}
                </DownloadButton>
              </li>
            ))}
          </ol>
        </details>
      )}
    </Notice>
  );
}

export const PrintButton = () => (
  <Button kind="secondary" icon="print" onClick={() => window.print()}>
    {t('design.print')}
  </Button>
);
