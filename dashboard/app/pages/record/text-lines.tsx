import { hasColumns } from '#client/clinical';

/** A record's text. Several lines are set in fixed width, and a table scrolls, because wrapping would mix its columns. */
export function TextLines({ text }: { text: string }) {
  const isTable = hasColumns(text);
  return (
    <p
      class={isTable ? 'prose lines is-table' : text.trim().includes('\n') ? 'prose lines' : 'prose'}
      dir="auto"
      translate={false}
      tabIndex={isTable ? 0 : undefined}
    >
      {text}
    </p>
  );
}

/** A value in a row or a cell. It stays on one line, unless it is a table. */
export const InlineText = ({ text }: { text: string }) =>
  hasColumns(text) ? <span class="prose lines">{text}</span> : <>{text}</>;
