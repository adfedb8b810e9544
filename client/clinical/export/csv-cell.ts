/** Escapes text as an RFC 4180 cell, and prevents spreadsheets from treating it as a formula. */
export function csvCell(text: string): string {
  const safe = /^\s*[=+\-@]/.test(text) ? `'${text}` : text;
  return /[",;\s]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
