import './summary-list.css';
import type { ComponentChildren } from 'preact';

export interface SummaryRow {
  label: string;
  value: ComponentChildren;
  /** A link or button that changes this value. */
  action?: ComponentChildren;
}

/** A vertical list of labelled values. A row that is `false` is left out. */
export function SummaryList({ rows }: { rows: readonly (SummaryRow | false)[] }) {
  const shown = rows.filter((row) => row !== false);
  return (
    <dl class="summary">
      {shown.map(({ label, value, action }) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
          {action === undefined ? null : <dd class="summary-action">{action}</dd>}
        </div>
      ))}
    </dl>
  );
}
