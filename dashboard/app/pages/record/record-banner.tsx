import { createContext } from 'preact';
import { useContext, useLayoutEffect } from 'preact/hooks';
import { outdatedOf, PatientBanner } from '../../design/index.ts';
import type { Outdated } from '../../state/repeated-call.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { BannerView } from '../../worker/record/key-information.ts';
import { chartLocation, showsBanner, type ChartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';

/** What a page has read of the patient. It has no `banner` if the page failed. */
export interface PageBanner {
  banner: BannerView | undefined;
  outdated: Outdated | undefined;
}

/** Set inside a chart's frame, which shows the banner for its page. */
export const FrameBanner = createContext<((read: PageBanner) => void) | undefined>(undefined);

/** Gives the frame the banner that comes with an entry or a trend, so that the frame opens nothing for it. */
export function useFrameBanner(state: CallState<{ banner: BannerView }>): void {
  const give = useContext(FrameBanner);
  const banner = state.kind === 'ready' ? state.value.banner : undefined;
  const outdated = outdatedOf(state);
  useLayoutEffect(() => {
    if (state.kind !== 'loading') give?.({ banner, outdated });
  }, [state.kind, banner, outdated]);
}

/** The banner of a chart's page outside a frame. A patient has her own only on paper, which other people read. */
export function ChartBanner({ banner, chart }: { banner: BannerView; chart: ChartLocation }) {
  if (useContext(FrameBanner)) return null;
  const content = <PatientBanner banner={banner} base={chart.base} />;
  return showsBanner(chart) ? content : <div class="print-only">{content}</div>;
}

/** Shown above a page that has the chart's place, so that the patient's name and allergies are always visible. */
export function RecordBanner({ patient }: { patient: string }) {
  const state = useCall('record.getKeyInformation', { patient });
  const chart = chartLocation({ patient });
  return (
    <>
      {state.kind === 'loading' && chart.reader === 'doctor' ? <LoadingBanner patient={patient} /> : null}
      <RecordAccessGuard state={state} chart={chart}>
        {({ banner }) => <ChartBanner {...{ banner, chart }} />}
      </RecordAccessGuard>
    </>
  );
}

/**
 * Load the identity separately, so that it appears at once however long the record is. The banner reports any
 * error.
 */
function LoadingBanner({ patient }: { patient: string }) {
  const state = useCall('doctor.getPatientBanner', { patient });
  return state.kind === 'ready' ? <PatientBanner banner={state.value} /> : null;
}
