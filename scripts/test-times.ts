import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';
import type { FileTime } from './test-report.ts';

/**
 * A vitest reporter that writes the wall time of each file to `PHR_TEST_TIMES`. The JSON reporter leaves out imports and
 * `beforeAll`, where the slowest files spend most of their time.
 */
export default class TestTimes implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const times = modules.map((module): FileTime => {
      const { collectDuration, duration } = module.diagnostic();
      return { name: module.relativeModuleId, ms: collectDuration + duration };
    });
    writeFileSync(process.env['PHR_TEST_TIMES'] ?? '', JSON.stringify(times));
  }
}
