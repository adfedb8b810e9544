import './unchecked-list.css';
import type { ComponentChildren } from 'preact';
import { UNCHECKED_MARKS, UncheckedLegend, uncheckedText } from '../../../design/result-flags.tsx';

/**
 * A list of results that gives "raises no urgent alert" and "test not recognised" once, as footnotes. Its rows may
 * load or page by themselves, so the style sheet shows a footnote only while a row has its mark.
 */
export function UncheckedList({ children }: { children: ComponentChildren }) {
  return (
    <div class="unchecked-list">
      <UncheckedLegend.Provider value>{children}</UncheckedLegend.Provider>
      {(['limits', 'test'] as const).map((reason) => (
        <p key={reason} class="unchecked-legend soft small" data-reason={reason}>
          <span aria-hidden="true">{UNCHECKED_MARKS[reason]}</span> {uncheckedText(reason)}
        </p>
      ))}
    </div>
  );
}
