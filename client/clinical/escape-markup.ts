const ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};
// oxlint-disable-next-line no-control-regex -- control characters are no XML, escaped or not
const CONTROL = /[\u0000-\u0008\u000B\u000C\u000E-\u001F\uFFFE\uFFFF]/g;

/** Escapes text for HTML and XML, including quoted attribute values. */
export const escapeMarkup = (text: string): string =>
  text.replace(CONTROL, '').replace(/[&<>"']/g, (found) => ESCAPES[found] ?? '');
