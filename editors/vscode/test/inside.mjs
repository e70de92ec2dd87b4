// Starts a real VS Code that runs the suites from inside.ts (bundled as out/tests.js) in its extension host, and relays
// their output and result.

import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';

import { EXTENSION, runScenario, SCRATCH, withEditor } from './code.mjs';

await runScenario(async () => {
  let finish;
  const exitCode = new Promise(done => (finish = done));
  const log = path.join(SCRATCH, 'page.log');
  await withEditor({
    workspace: process.env.GANTRYCD_OPENS,
    beside: process.env.GANTRYCD_BESIDE,
    query: [
      ['extensionDevelopmentPath', EXTENSION],
      ['extensionTestsPath', path.join(EXTENSION, 'out/tests.js')],
      ['skipWelcome', 'true'],
      ['skipReleaseNotes', 'true'],
    ],
    prepare: async page => {
      await page.exposeFunction('codeAutomationExit', finish);
      await page.exposeFunction('codeAutomationLog', (_, words) => {
        const line = words.join(' ');
        fs.appendFileSync(log, `${line}\n`);
        if (line.startsWith('[test] ')) {
          console.log(line.slice('[test] '.length));
        }
      });
      // Release builds of VS Code only run extension tests if the smoke test driver is enabled. code-server has no
      // option for that, so patch the configuration as the page reads it.
      await page.addInitScript(() => {
        const get = Element.prototype.getAttribute;
        Element.prototype.getAttribute = function (name) {
          const value = get.call(this, name);
          if (name !== 'data-settings' || this.id !== 'vscode-workbench-web-configuration') {
            return value;
          }
          const configuration = JSON.parse(value);
          configuration.developmentOptions = { ...configuration.developmentOptions, enableSmokeTestDriver: true };
          return JSON.stringify(configuration);
        };
      });
    },
  }, async () => {
    if ((await exitCode) !== 0) {
      throw new Error('tests failed');
    }
  });
});
