import {
  Button,
  FocusOnMount,
  GapNotice,
  LeftOutNotice,
  Literal,
  Loading,
  PatientBanner,
} from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { KeyInformationSections } from '../record/key-information.tsx';
import { FurtherResults } from '../record/measurements/lab-results.tsx';
import { LatestCoverage } from '../record/measurements/latest-coverage.tsx';
import { ResultLetters } from '../record/measurements/result-letters.tsx';
import { useLatest } from '../record/measurements/use-latest.ts';
import { Vitals } from '../record/measurements/vitals.tsx';

/** The key information and the latest values, for a doctor outside the network. */
export function PrintableSummary({ patient, onClose }: { patient: string; onClose: () => void }) {
  const facts = useCall('record.getKeyInformation', { patient });
  const latest = useLatest({ patient }, facts);
  const isLoaded =
    latest.wider?.kind !== 'loading' &&
    [facts, latest.state].every((state) => state.kind === 'ready' && state.isPart !== true);
  const view = latest.state.kind === 'ready' ? latest.state.value : undefined;
  const base = patientBase(patient);
  return (
    <>
      <FocusOnMount>
        <div class="actions">
          <Button icon="print" disabled={!isLoaded} onClick={() => window.print()}>
            {t('design.print')}
          </Button>
          <Button kind="secondary" onClick={onClose}>
            {t('design.cancel')}
          </Button>
        </div>
      </FocusOnMount>
      <CallResult state={facts}>
        {({ banner, sections, proof, resultLetters }) =>
          banner.gap === 'coming' ? (
            <Loading />
          ) : (
            <>
              <PatientBanner banner={banner} />
              <p>
                {t('record.summary.as-of')} <Literal>{minuteText(Date.now())}</Literal>
              </p>
              <GapNotice proof={proof} />
              <KeyInformationSections
                sections={sections}
                gap={banner.gap}
                vitals={view?.vitals.length ? <Vitals view={view} base={base} /> : null}
                results={
                  <CallResult state={latest.state}>
                    {(ready) => (
                      <>
                        <LeftOutNotice proof={ready.proof} />
                        {ready.results.length === 0 ? null : (
                          <FurtherResults view={ready} {...{ base, sections }} />
                        )}
                        <ResultLetters letters={resultLetters} base={base} />
                        <LatestCoverage latest={latest} view={ready} />
                      </>
                    )}
                  </CallResult>
                }
              />
            </>
          )
        }
      </CallResult>
    </>
  );
}
