/** A Markdown table in the formatter's style. */
export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/** Escapes plain text for a table cell. */
export const markdownCell = (text: string): string => markdownText(text).replaceAll('|', '\\|');

/** Escapes plain text, and formats the commands that it quotes as code. */
export function markdownText(text: string): string {
  const parts = text.replaceAll(/"((?:phr|npm) [^"]*)"/g, '`$1`').split(/(`[^`]*`)/);
  return parts
    .map((part) => (part.startsWith('`') ? part : part.replaceAll('<', '&lt;').replaceAll('*', '\\*')))
    .join('');
}
