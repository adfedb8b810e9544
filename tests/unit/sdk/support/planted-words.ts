/** Searches for test words, which start with `zq`. */

/**
 * Every file that a record has referred to, so that its parts are still searched after that record is erased.
 */
const fileKeywords = new Set();

const textOf = (content) =>
  content instanceof Uint8Array
    ? Buffer.from(content).toString()
    : typeof content === 'string'
      ? content
      : JSON.stringify(content ?? '');

/** The words in these bytes, texts and objects, including their base64 attachments, without the `zq`. */
export function plantedWords(contents) {
  const text = contents
    .map(textOf)
    .join(' ')
    .replaceAll(/"data": ?"([^"]*)"/g, (_, data) => ` ${atob(data)} `);
  return [...new Set(text.match(/(?<=\bzq)[a-z]+\b/g))].toSorted((a, b) => a.localeCompare(b));
}

/**
 * Returns the bytes of every record that a chart can open, including earlier versions and the parts of files.
 */
export async function everyRecord({ records }) {
  const open = async (query) =>
    (await records.open((await records.find(query)).hits)).map(({ resource }) => resource);
  const contents = await open({});
  for (const [keyword] of contents
    .map(textOf)
    .join()
    .matchAll(/file:[0-9a-f]{64}/g))
    fileKeywords.add(keyword);
  for (const keyword of fileKeywords)
    contents.push(...(await open({ keywords: [keyword], months: ['2026-11'] })));
  return contents;
}
