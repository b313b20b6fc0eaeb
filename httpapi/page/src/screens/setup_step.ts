// What to do while only this computer reaches todod. The page has the steps itself, because the manual has no address.

import { h } from "../base/view.ts";
import { copyable } from "./copy.ts";
import { section } from "./settings.ts";
import "./setup_step.css";

const t = TEXTS("setup");

const command = (line: string): HTMLElement => copyable(t.command, line);

/** setupCommand returns the command that lets other devices in. */
export const setupCommand = (): HTMLElement => command("sudo todod setup");

/** setupStep says why phones need the command, and links to the steps for a home. */
export function setupStep(why: string): HTMLElement {
  const onclick = (): void => {
    for (const open of document.querySelectorAll("dialog")) open.close();
  };
  const link = h("a", { href: "/settings/phone", onclick }, t.home);
  return h("div", { class: "caution setup-step" }, h("p", {}, why), setupCommand(), h("p", {}, link));
}

/** homeSteps returns the steps to a certificate that phones trust, as install.md has them. */
export function homeSteps(): HTMLElement {
  const setup = "sudo todod setup --shared-address 192.168.1.250 --dns duckdns smith.duckdns.org";
  const steps = h(
    "ol",
    { class: "home-steps" },
    h("li", {}, t.name),
    h("li", {}, t.address, command("sudo apt install keepalived")),
    h("li", {}, t.run, command(setup)),
    h("li", {}, t.open),
  );
  return section(t.home, h("p", {}, t.why), steps);
}
