/** The repository keeps only the screenshots that the manual shows. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
export const SCREENS_FOLDER = join(ROOT, 'docs', 'screens');

/** The pictures that the manual's pages show, as paths relative to `SCREENS_FOLDER`. */
export function shownPictures(): Set<string> {
  const paths = globSync(['*.md', 'docs/**/*.md'], { cwd: ROOT }).flatMap((page) =>
    [...readFileSync(join(ROOT, page), 'utf8').matchAll(/!\[[^\]]*\]\(([^)\s]+)\)/g)].map(([, target = '']) =>
      relative(SCREENS_FOLDER, join(ROOT, dirname(page), target)),
    ),
  );
  return new Set(paths.filter((path) => !path.startsWith('..')));
}

/** The pictures in `SCREENS_FOLDER` that no page shows. */
export function unusedPictures(): string[] {
  const shown = shownPictures();
  return globSync('**/*.png', { cwd: SCREENS_FOLDER }).filter((path) => !shown.has(path));
}
