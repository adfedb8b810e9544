import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parseConfig } from '../../../node/config.ts';

const ROOT = new URL('../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, ROOT), 'utf8');
const text = read('docs/reference/NODE.md');

describe('the operator’s manual', () => {
  it('shows a configuration that a node accepts', () => {
    const install = read('docs/INSTALL.md');
    const [, json = ''] = /```json\n([\s\S]*?)```/.exec(install) ?? [];
    const shown = JSON.parse(json) as { api: object };
    const config = parseConfig({ name: 'north', listen: ['/ip4/10.0.0.1/tcp/7400'], ...shown }, '/etc/phr');
    expect(config.api).toMatchObject(shown.api);
  });

  it('lists exactly the events that a node logs above the debug level', () => {
    const written = new Set<string>();
    for (const room of ['node', 'dashboard', 'storage']) {
      const folder = fileURLToPath(new URL(room, ROOT));
      for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
        if (!file.endsWith('.ts') || /^(app|dist|client|cli|gateway)\//.test(file)) continue;
        for (const [, call = ''] of read(`${room}/${file}`).matchAll(
          /logger\.(?:info|warn|error)\(([\s\S]*?)\);/g,
        ))
          for (const [, name = ''] of call.matchAll(
            /(?<!code: )'([a-z]+(?:-[a-z]+)+|equivocation|reshared)'/g,
          ))
            written.add(name);
      }
    }
    const [, events = ''] =
      /const EVENTS =([\s\S]*?);/.exec(read('dashboard/security/security-log.ts')) ?? [];
    for (const [, name = ''] of events.matchAll(/([a-z-]+)'?:/g)) written.add(name);
    const [, visits = ''] = /event: z\.enum\((.*)\)/.exec(read('node/network/stand-in-messages.ts')) ?? [];
    for (const [, name = ''] of visits.matchAll(/'([a-z-]+)'/g)) written.add(name);
    const section = text.slice(text.indexOf('## Log'));
    const named = section
      .split('\n')
      .filter((line) => line.startsWith('| `'))
      .flatMap((line) =>
        [...(line.split('|')[1] ?? '').matchAll(/`([a-z-]+)`/g)].map(([, name]) => name ?? ''),
      );
    expect(written.size).toBeGreaterThan(30);
    expect(named.toSorted()).toEqual([...written].toSorted());
  });
});
