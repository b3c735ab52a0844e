import type { ITheme, Terminal as Xterm } from '@xterm/xterm';
import { useEffect, useRef, useState, useSyncExternalStore } from 'react';
import type { TerminalSize } from '../../../contract/console-api/stream.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import type { OpenedStream, StreamEvents } from '../../store/streams.ts';
import '@xterm/xterm/css/xterm.css';

export interface TerminalProps {
  /** For screen readers: "Terminal of n1". */
  label: string;
  describedBy: string;
  open: (size: TerminalSize, events: StreamEvents) => OpenedStream;
  onOpen: () => void;
  onEnd: (error: ErrorInfo | undefined) => void;
}

const themes: Record<'light' | 'dark', ITheme> = {
  dark: { background: '#151515', foreground: '#e0e0e0', cursor: '#e0e0e0', selectionBackground: '#4394e5' },
  light: { background: '#ffffff', foreground: '#151515', cursor: '#151515', selectionBackground: '#b9dafc' },
};
/** WCAG AA, whatever colours a program uses. */
const leastContrast = 4.5;

/** A terminal connected to a stream. It opens only once: change `key` to get a new one. */
export function Terminal({ label, describedBy, ...given }: TerminalProps) {
  const frame = useRef<HTMLDivElement>(null);
  const props = useRef(given);
  const [xterm, setXterm] = useState<Xterm | null>(null);
  const isDark = useIsDark();

  useEffect(() => {
    const end = new AbortController();
    const { open, onOpen, onEnd } = props.current;
    const start = async () => {
      const [{ Terminal: Client }, { FitAddon }] = await Promise.all([
        import('@xterm/xterm'),
        import('@xterm/addon-fit'),
      ]);
      const target = frame.current;
      if (end.signal.aborted || target === null) return;
      const terminal = new Client({
        fontFamily: 'ui-monospace, monospace',
        fontSize: 13,
        minimumContrastRatio: leastContrast,
        screenReaderMode: true,
        scrollback: 5000,
      });
      const fit = new FitAddon();
      terminal.loadAddon(fit);
      withOwnStyles(() => terminal.open(target));
      fit.fit();
      const size = () => ({ columns: terminal.cols, rows: terminal.rows });
      const stream = open(size(), {
        onOpen: () => {
          terminal.focus();
          onOpen();
        },
        onData: (data, taken) => terminal.write(data, taken),
        onClose: onEnd,
      });
      const encoder = new TextEncoder();
      terminal.onData((text) => stream.write(encoder.encode(text)));
      terminal.onBinary((text) =>
        stream.write(Uint8Array.from(text, (character) => character.charCodeAt(0))),
      );
      terminal.onResize(() => stream.resize(size()));
      terminal.attachCustomKeyEventHandler((event) => !isCopyOrPaste(terminal, event));
      const observer = new ResizeObserver(() => fit.fit());
      observer.observe(target);
      setXterm(terminal);
      end.signal.addEventListener('abort', () => {
        observer.disconnect();
        stream.close();
        terminal.dispose();
      });
    };
    void start();
    return () => end.abort();
  }, []);

  useEffect(() => {
    if (xterm !== null) paint(xterm, isDark);
  }, [xterm, isDark]);

  return (
    <div
      ref={frame}
      role="application"
      aria-label={label}
      aria-describedby={describedBy}
      className="mm-terminal"
    />
  );
}

function paint(terminal: Xterm, isDark: boolean): void {
  terminal.options.theme = themes[isDark ? 'dark' : 'light'];
}

/**
 * Ctrl+Shift+C copies here, because a browser would open its developer tools. Ctrl+Shift+V is left to the
 * browser, which pastes.
 */
function isCopyOrPaste(terminal: Xterm, event: KeyboardEvent): boolean {
  if (!event.ctrlKey || !event.shiftKey || event.altKey) return false;
  if (event.code === 'KeyC') {
    event.preventDefault();
    if (event.type === 'keydown' && terminal.hasSelection())
      void navigator.clipboard.writeText(terminal.getSelection());
    return true;
  }
  return event.code === 'KeyV';
}

/**
 * xterm.js styles itself with style elements and style attributes. The content security policy blocks both if
 * they are set as text, but allows the same through the CSSOM.
 */

/** Runs `open`, in which xterm.js creates its style elements. */
function withOwnStyles(open: () => void): void {
  letSpansHaveStyles();
  const create = document.createElement.bind(document);
  const replacement = (tag: string) => (tag === 'style' ? styleSheet(create) : create(tag));
  Object.defineProperty(document, 'createElement', { value: replacement, configurable: true });
  try {
    open();
  } finally {
    // Restores the `createElement` that every document inherits.
    Reflect.deleteProperty(document, 'createElement');
  }
}

/** Behaves like a style element for code that sets its text and removes it. */
function styleSheet(create: (tag: string) => HTMLElement): HTMLElement {
  const element = create('template');
  const sheet = new CSSStyleSheet();
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
  Object.defineProperty(element, 'textContent', {
    set(text: string) {
      sheet.replaceSync(text);
    },
  });
  element.remove = () => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((one) => one !== sheet);
    Element.prototype.remove.call(element);
  };
  return element;
}

/** xterm.js draws text in spans, and sets their colours through the `style` attribute. */
function letSpansHaveStyles(): void {
  HTMLSpanElement.prototype.setAttribute = function setAttribute(name, value) {
    if (name === 'style') this.style.cssText = value;
    else Element.prototype.setAttribute.call(this, name, value);
  };
}

function subscribe(listener: () => void): () => void {
  const observer = new MutationObserver(listener);
  observer.observe(document.documentElement, { attributeFilter: ['class'] });
  return () => observer.disconnect();
}

/** True if the page is currently dark. For components whose colours no style sheet can set. */
const useIsDark = (): boolean =>
  useSyncExternalStore(subscribe, () => document.documentElement.classList.contains('pf-v6-theme-dark'));
