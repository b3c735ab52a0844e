import type { Page } from 'playwright-core';

/** ID of the scripted cluster. */
export const CLUSTER = 'c0ffee00-0000-4000-8000-000000000001';

/** A screenshot of one screen. */
export interface Shot {
  name: string;
  scenario: string;
  hash: string;
  /** Its file in `docs/screenshots`, if that is not `NAME-light.png`. */
  picture?: string;
  /** Height of the window, if the picture should end earlier or later than usual. */
  height?: number;
  /** The step at which the scripted core fails. */
  fail?: string;
  act?: (page: Page) => Promise<void>;
}

export const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click();
