// The size of the screen, and the on-screen keyboard. The dock is the add field and the tabs at the bottom of a phone.

import { h, type Signal, signal } from "../base/view.ts";
import "./parts.css";

const narrow = matchMedia("(max-width: 700px)");
const minKeyboard = 120; // px; a browser's own bars are lower

/** Whether the page has the layout of a phone. */
export const isPhone: Signal<boolean> = signal(narrow.matches);
narrow.addEventListener("change", () => isPhone.set(narrow.matches));

// Some parts need another layout for large text. A media query would not see the setting of an iPhone.
const html = document.documentElement;
html.classList.toggle("large", Number.parseFloat(getComputedStyle(html).fontSize) > 20);

/** The cards above the rows of Today. */
export const todayCards: HTMLElement = h("div", { class: "cards" });

/** followKeyboard keeps the page above the on-screen keyboard, which shrinks only the visual viewport. */
export function followKeyboard(): void {
  const root = document.documentElement;
  const viewport = window.visualViewport;
  const update = (): void => {
    if (!viewport) return;
    const covered = innerHeight - viewport.height;
    const shows = covered > minKeyboard && viewport.scale < 1.01; // zooming shrinks it too
    root.classList.toggle("keyboard", shows);
    root.style.setProperty("--keyboard", `${shows ? covered - viewport.offsetTop : 0}px`);
    root.style.setProperty("--panned", `${shows ? viewport.offsetTop : 0}px`);
  };
  viewport?.addEventListener("resize", update);
  viewport?.addEventListener("scroll", update);
}
