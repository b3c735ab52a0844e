/** Spares the tests of screens work whose result no test reads. React keeps its development build and its warnings. */
import { inspect } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import CSSPropertyManager from 'happy-dom/lib/css/declaration/property-manager/CSSPropertyManager.js';

// Screens run much code, each part for a short time, so inlining costs the compiler more than it saves. Other tests
// run in other workers.
setFlagsFromString('--no-turbo-inlining');

// If React finds these functions when it loads, it describes every render for the profiler of browsers.
Object.assign(console, { timeStamp: undefined, createTask: undefined });
const { default: React } = await import('react');
const { configure, getConfig } = await import('@testing-library/react');

// React records a stack trace for each of the first 10,000 elements in a second, for the developer tools of browsers.
// It has no setting for that, so its counter is held above the limit.
Object.defineProperty(
  Reflect.get(React, '__CLIENT_INTERNALS_DO_NOT_USE_OR_WARN_USERS_THEY_CANNOT_UPGRADE'),
  'recentlyCreatedOwnerStacks',
  {
    get: () => Number.POSITIVE_INFINITY,
    set: () => {
      // React must not reset it.
    },
  },
);

// A query by role computes the style of each element, for which happy-dom calls the slow `structuredClone` twice for
// each ancestor. The properties are flat objects, so this makes the same copy.
CSSPropertyManager.prototype.clone = function clone(this: CSSPropertyManager): CSSPropertyManager {
  const copy = new CSSPropertyManager();
  for (const name of Object.keys(this.properties)) copy.properties[name] = { ...this.properties[name] };
  return Object.assign(copy, { definedPropertyNames: { ...Reflect.get(this, 'definedPropertyNames') } });
};

// A warning that names an element would print hundreds of lines of happy-dom's internal state.
Object.assign(Element.prototype, {
  [inspect.custom](this: Element): string {
    return (this.cloneNode() as Element).outerHTML;
  },
});

// happy-dom returns the whole HTML of an element here, unlike a browser. Menus ask that of all their ancestors.
Element.prototype.toString = function toString(this: Element): string {
  return `[object ${this.constructor.name}]`;
};

// Each failed attempt of `findBy…` would print the page into an error that is thrown away. The error that ends the
// waiting is made outside of an attempt, and still shows the page.
const { getElementError } = getConfig();
configure({
  getElementError: (message, container) =>
    Reflect.get(getConfig(), '_disableExpensiveErrorDiagnostics') === true
      ? new Error(message ?? '')
      : getElementError(message, container),
});
