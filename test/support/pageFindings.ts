import axe from 'axe-core';
import type { Page } from 'playwright-core';

interface Violation {
  id: string;
  help: string;
  nodes: { html: string; failureSummary?: string }[];
}

/** The rules of axe whose result depends on the theme. */
export const colourRules = ['color-contrast', 'link-in-text-block'];

/**
 * Runs in the page. Colours in transition belong to no state: a button that has just become usable has too little
 * contrast for a moment. Spinners are excluded because they never end.
 */
const runAxe = (options: axe.RunOptions): string => `(async () => {
  for (const animation of document.getAnimations())
    if (animation.effect?.getComputedTiming().endTime !== Infinity) animation.finish();
  return (await window.axe.run(${JSON.stringify(options)})).violations;
})()`;

/** What axe reports for the page in its current state, one entry each. `rules`: only these. */
export async function axeFindings(page: Page, rules?: string[]): Promise<string[]> {
  // Evaluated through the debugger, because the page's content security policy does not apply to it.
  if ((await page.evaluate('typeof window.axe')) === 'undefined') await page.evaluate(axe.source);
  // To describe all the elements that pass takes longer than to check them.
  const options: axe.RunOptions = {
    resultTypes: ['violations'],
    ...(rules === undefined ? {} : { runOnly: rules }),
  };
  const violations = (await page.evaluate(runAxe(options))) as Violation[];
  return violations.flatMap(({ id, help, nodes }) =>
    nodes.map(
      ({ html, failureSummary }) => `${id}: ${help}\n  ${html.slice(0, 300)}\n  ${failureSummary ?? ''}`,
    ),
  );
}

/** Runs in the page. A table in a box that scrolls by itself is fine. */
const findCutOff = `(() => {
  const main = document.querySelector('main');
  if (main === null || main.scrollWidth <= main.clientWidth + 1) return [];
  const edge = main.getBoundingClientRect().right + 1;
  const out = [...main.querySelectorAll('*')].filter((one) => one.getBoundingClientRect().right > edge);
  return out
    .filter((one) => !out.some((other) => other !== one && other.contains(one)))
    .map((one) => one.outerHTML.slice(0, 200));
})()`;

/**
 * Elements that reach out of the window, so that an admin would have to scroll the whole screen sideways. axe does
 * not look for these.
 */
export async function cutOff(page: Page): Promise<string[]> {
  const found = (await page.evaluate(findCutOff)) as string[];
  return found.map((element) => `reaches out of the window: ${element}`);
}
