import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { PatientBanner } from '../../design/index.ts';
import type { BannerView } from '../../worker/record/key-information.ts';
import { showsBanner, type ChartLocation } from './chart-location.ts';

/**
 * A header taller than this share of the viewport scrolls with the page, so that it does not hide the chart.
 */
const VIEWPORT_SHARE_MAX = 0.25;

/** The patient and the chart's actions, fixed to the top of the window. */
export function ChartHeader(props: {
  banner: BannerView;
  chart: ChartLocation;
  actions?: ComponentChildren;
}) {
  const { banner, chart, actions } = props;
  const header = useRef<HTMLDivElement>(null);
  const [isFixed, setFixed] = useState(false);
  useLayoutEffect(() => {
    const element = header.current?.firstElementChild;
    if (element == null) return undefined;
    const observer = new ResizeObserver(() =>
      setFixed(element.clientHeight <= innerHeight * VIEWPORT_SHARE_MAX),
    );
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return (
    <div class={`chart-header ${showsBanner(chart) ? (isFixed ? 'is-fixed' : '') : 'is-own'}`} ref={header}>
      <PatientBanner banner={banner} base={chart.base} />
      {actions === undefined ? null : <div class="actions">{actions}</div>}
    </div>
  );
}
