/** The documents and examples that the package ships. */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Ship the runbook and the monitoring files, so that an operator has them offline for the installed release.
 */
const MANUAL_FILES = [
  'docs/*.md',
  'docs/monitoring/*',
  'docs/reference/*',
  'docs/security/*',
  'docs/upgrading/*',
  'docs/openapi.json',
  'examples/*',
  'THREAT-MODEL.md',
];
const SDK_README = 'client/README.md';
const LOCAL_LINK = /(!?)\[([^[\]]*)\]\((?!\w+:)([^)#\s]+)(?:#[^)]*)?\)/g;

/** Brings the manual in `lib` up to date. It touches only files that differ, because others may be reading them. */
export function updateManual(root: string, lib: string): void {
  const shipped = new Set(globSync(MANUAL_FILES, { cwd: root, exclude: ['examples/collusion.ts'] }));
  const update = (source: string, target: string, content: Buffer): void => {
    const path = join(lib, target);
    const { mode } = statSync(join(root, source));
    if (existsSync(path) && statSync(path).mode === mode && readFileSync(path).equals(content)) return;
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { force: true });
    writeFileSync(path, content, { mode });
  };
  for (const file of globSync(MANUAL_FILES, { cwd: lib })) if (!shipped.has(file)) rmSync(join(lib, file));
  for (const file of shipped) update(file, file, shippedContent(root, file, shipped));
  const readme = readFileSync(join(root, SDK_README), 'utf8');
  update(SDK_README, 'README.md', Buffer.from(readme.replaceAll('](../', '](')));
}

/** In a document, a link to a source file becomes plain text and a picture is left out, as neither is shipped. */
function shippedContent(root: string, file: string, shipped: ReadonlySet<string>): Buffer {
  const content = readFileSync(join(root, file));
  if (!file.endsWith('.md')) return content;
  const text = content
    .toString()
    .replaceAll(LOCAL_LINK, (link, picture: string, label: string, target: string) => {
      const path = join(dirname(file), target);
      if (shipped.has(path) || !existsSync(join(root, path))) return link;
      return picture === '' ? label : '';
    });
  return Buffer.from(text);
}
