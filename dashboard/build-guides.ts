/** Renders the guides that Help imports. Their pictures are left out: they only show the pages themselves. */
import { join } from 'node:path';
import type { Plugin } from 'vite';
import { guidePath, GUIDES, type Guide, type GuideNode } from './app/pages/help/guides.ts';

const GUIDE_MODULE = /^virtual:guide\//;

const fileOf = (name: string): string => `${name.toUpperCase()}.md`;

export const GUIDE_FILES = GUIDES.map((name) => `docs/${fileOf(name)}`);

export const RENDER_GUIDES: Plugin = {
  name: 'render-guides',
  resolveId: {
    filter: { id: GUIDE_MODULE },
    handler: (id) => join(import.meta.dirname, '../docs', fileOf(id.replace(GUIDE_MODULE, ''))),
  },
  transform: {
    filter: { id: /\.md$/ },
    handler: async (markdown) => ({
      code: `export default ${JSON.stringify(await renderGuide(markdown))};`,
      moduleType: 'js',
    }),
  },
};

export async function renderGuide(markdown: string): Promise<Guide> {
  // Imported lazily, like the bundler.
  const [{ marked }, { DomUtils, parseDocument }] = await Promise.all([
    import('marked'),
    import('htmlparser2'),
  ]);
  const { children } = parseDocument(await marked(markdown));
  const guide: Guide = { title: '', sections: [], body: [] };
  const convert = (node: (typeof children)[number]): GuideNode[] => {
    const text = DomUtils.textContent(node);
    if (!('attribs' in node)) return [text];
    const [tag, inner] = [node.name, node.children.flatMap(convert)];
    if (tag === 'h1') guide.title = text;
    if (tag === 'h1' || tag === 'img' || (tag === 'p' && text === '')) return [];
    if (tag === 'a') return link(node.attribs['href'] ?? '', inner);
    if (!/^h\d$/.test(tag)) return [[tag, node.attribs, ...inner]];
    const id = anchorOf(text);
    if (tag === 'h2') guide.sections.push({ id, title: text });
    return [[tag, { id, tabindex: '-1' }, ...inner]];
  };
  guide.body = children.flatMap(convert);
  return guide;
}

/** The fragment of a heading, as GitHub derives it. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, '')
    .replaceAll(' ', '-');

/** A node serves only the guides, so a link to another page of the manual becomes text that says so. */
function link(href: string, inner: GuideNode[]): GuideNode[] {
  const [file = '', section] = href.split('#');
  if (!file.endsWith('.md')) return [['a', { href }, ...inner]];
  const name = GUIDES.find((one) => fileOf(one) === file);
  return name ? [['a', { href: guidePath(name, section) }, ...inner]] : [...inner, ' (in the full manual)'];
}
