// SPDX-License-Identifier: Apache-2.0
// Drives Chromium for tests/cluster/browser.py. Each command and each result is a line of JSON.
import axe from "axe-core";
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const browser = await chromium.launch({ executablePath: "/usr/bin/chromium" });
const baseURL = process.argv[2];
let page, complaints, sent, declined;

const steps = {
  async fresh() {
    await page?.context().close();
    page = await (await browser.newContext({ baseURL })).newPage();
    page.setDefaultTimeout(90000);
    [complaints, sent, declined] = [[], [], null];
    page.on("pageerror", (error) => complaints.push(error.stack));
    page.on("console", (m) => /Content Security/.test(m.text()) && complaints.push(m.text()));
    page.on("request", (request) => sent.push(request.url()));
    page.on("dialog", (dialog) => {
      declined?.push(dialog.type());
      return declined ? dialog.dismiss() : dialog.accept();
    });
  },
  declineDialogs: () => void (declined = []),
  declined: () => declined,
  installClock: () => page.clock.install(),
  advanceClock: (seconds) => page.clock.fastForward(seconds * 1000),
  async screen(width, colorScheme) {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme });
  },
  open: async (address) => void (await page.goto(address)),
  follow: (name) => page.getByRole("link", { name, exact: true }).first().click(),
  press: (name) => page.getByRole("button", { name, exact: true }).first().click(),
  fill: (label, text) => page.getByLabel(label).first().fill(text),
  value: (label) => page.getByLabel(label).first().inputValue(),
  type: (text) => page.keyboard.type(text),
  key: (name) => page.keyboard.press(name),
  see: (text) => page.getByText(text).filter({ visible: true }).first().waitFor(),
  miss: (text) => page.getByText(text).first().waitFor({ state: "detached" }),
  evaluate: (expression) => page.evaluate(expression),
  // These commands intercept the requests that match a URL pattern.
  serve: (pattern, body) =>
    page.route(pattern, (r) => r.fulfill({ contentType: "text/html", body })),
  serveFile: (pattern, path) => page.route(pattern, (r) => r.fulfill({ path })),
  refuse: (pattern) => page.route(pattern, (r) => r.abort("connectionrefused")),
  stall: (pattern) => page.route(pattern, () => {}),
  stopIntercepting: () => page.unrouteAll(),
  picture: async (path) => void (await page.screenshot({ path })),
  complaints: () => complaints,
  sent: () => sent,
  async barriers() {
    if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
    const { violations } = await page.evaluate("axe.run({resultTypes: ['violations']})");
    return violations.map((v) => `${v.id}: ${v.nodes[0].html}: ${v.nodes[0].failureSummary}`);
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [step, ...args] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ result: await steps[step](...args) }));
  } catch (error) {
    const text = await page?.evaluate("document.body.innerText").catch(() => "");
    console.log(JSON.stringify({ error: `${error.message}\n${complaints}\nThe page:\n${text}` }));
  }
}
await browser.close();
