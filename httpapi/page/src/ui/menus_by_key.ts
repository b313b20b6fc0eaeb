// Lets the keyboard move through a closed menu without choosing each option on the way.

/**
 * deferMenuChanges holds back the change event of a select while keys move through it. Enter or leaving it sends the event, and
 * Escape returns to the old option. A select in a form is left alone, unless data-stores says that it stores by itself.
 */
export function deferMenuChanges(): void {
  let beforeKey: string | undefined; // the value, while a key press is being handled
  let waiting: { menu: HTMLSelectElement; old: string; chosen: string } | undefined;
  const finish = (choose: boolean): void => {
    if (!waiting) return;
    const { menu, old, chosen } = waiting;
    waiting = beforeKey = undefined;
    menu.value = choose ? chosen : old; // a change from the node may have reset the menu meanwhile
    if (menu.value !== old) menu.dispatchEvent(new Event("change", { bubbles: true }));
  };
  const onKey = (event: KeyboardEvent): void => {
    const menu = event.target;
    if (!(menu instanceof HTMLSelectElement) || (menu.form && !menu.hasAttribute("data-stores"))) return;
    if (waiting && (event.key === "Enter" || event.key === "Escape")) {
      event.preventDefault();
      event.stopPropagation();
      finish(event.key === "Enter");
    } else {
      beforeKey = menu.value;
      setTimeout(() => (beforeKey = undefined));
    }
  };
  const onChange = (event: Event): void => {
    if (beforeKey === undefined || !event.isTrusted) waiting = undefined;
    else {
      const menu = event.target as HTMLSelectElement;
      waiting = { menu, old: waiting?.old ?? beforeKey, chosen: menu.value };
      event.stopPropagation();
    }
  };
  addEventListener("keydown", onKey, true);
  addEventListener("keypress", onKey, true); // a letter chooses an option
  addEventListener("change", onChange, true);
  addEventListener("focusout", () => finish(true), true);
}
