"use strict";
const at = (id) => document.getElementById(id);
const form = document.querySelector("form"), button = at("send"), problem = at("problem");
const problems = JSON.parse(at("problems").textContent);
const welcome = form.dataset.kind !== "signin";
const words = JSON.parse(at("invitation").textContent);
const providerTexts = JSON.parse(at("provider-texts").textContent);
let invited = false;
let code = location.hash.slice(1).split(".")[0];

// ask sends a request. It returns the answer, or undefined after it has shown what is wrong.
async function ask(path, body, prefix = "") {
  let answer;
  try {
    answer = await fetch(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  } catch {
    problem.textContent = problems.offline;
    return undefined;
  }
  const text = await answer.text();
  if (answer.ok) return text ? JSON.parse(text) : {};
  let told = {};
  try { told = JSON.parse(text); } catch { /* a proxy answered */ }
  const minutes = Math.ceil(Number(answer.headers.get("Retry-After") || 60) / 60);
  if (told.field === "display_name" && invited && words[told.code]) {
    problem.textContent = words[told.code];
    at("display-name").select();
    return undefined;
  }
  if (welcome && told.code === "gone") at("sign-in").hidden = false;
  problem.textContent = (told.reason === "provider_down" && providerTexts.outcomes.down) || (problems[prefix + told.code] || problems[told.code] || (document.documentElement.lang === "en" && told.detail) || problems.other).replace("{minutes}", minutes);
  return undefined;
}

// next is the page to show afterwards. A person who was not signed in gets this page at any address.
function next() {
  if (location.pathname === "/first-account") return "/";
  if (!welcome && location.pathname !== "/signin") return location.href;
  const to = new URLSearchParams(location.search).get("next") || "/";
  const url = new URL(to, location.origin);
  return url.origin === location.origin && url.pathname !== "/signin" ? url.href : "/"; // a path may begin with //
}

// createAccount creates the first account, and reports whether it exists. The page then takes the address of the one-time link,
// so that a refused password or a reload does not lock everybody out.
async function createAccount() {
  if (location.pathname !== "/first-account") return true;
  const typed = at("name").value.trim(), name = (typed.toLowerCase().match(/[^\s/:]+/g) ?? []).join("-"); // as in an invitation
  const named = typed !== name;
  const made = await ask("/v1/people", { name, ...(named && { display_name: typed }) }, "first:");
  if (!made) return false;
  code = new URL(made.link).hash.slice(1).split(".")[0];
  history.replaceState(null, "", "/welcome#" + code);
  Object.assign(at("name"), { value: made.person, readOnly: true });
  return true;
}

// chosenName returns the display name that an invited person typed, or undefined.
const chosenName = () => (invited && at("display-name").value !== at("display-name").defaultValue && at("display-name").value.trim()) || undefined;

// planFirstSteps leaves notes for the web page. With "ask", that shows the steps if the person still needs them.
// After a one-time link, it turns on the default reminder of a new account.
function planFirstSteps(name) {
  const key = `first-steps-${name}`;
  try {
    localStorage.setItem(key, invited ? "install allow shared" : localStorage.getItem(key) || "ask");
    if (welcome) localStorage.setItem(`welcomed-${name}`, "yes");
  } catch { /* the page skips the steps */ }
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  problem.textContent = "";
  button.disabled = true;
  const password = at("password").value;
  if (welcome && !(await createAccount())) {
    button.disabled = false;
    return at("name").select();
  }
  const done = welcome ? await ask("/v1/welcome", { code, password, display_name: chosenName() }) : await ask("/v1/session", { name: at("name").value, password });
  button.disabled = false;
  if (done) planFirstSteps(done.person.name);
  if (done) deleteCopies().then(() => location.replace(next()));
  else if (![words.invalid, words.conflict].includes(problem.textContent)) at("password").select();
});

// visitProvider leaves for the OpenID Connect provider. Only a click does that, or signing out would sign in again.
async function visitProvider() {
  problem.textContent = "";
  at("provider").disabled = true;
  const { pathname, search, hash } = new URL(next(), location.origin);
  const path = pathname + search + hash;
  const to = await ask("/v1/session/oidc", { next: path.length > 1000 || path.startsWith("//") ? "/" : path, ...(welcome && { code, display_name: chosenName() }) });
  at("provider").disabled = false;
  if (!to) return;
  if (welcome) planFirstSteps(at("name").value);
  await deleteCopies();
  location.assign(to.link);
}

// askAbout replaces the form by the question whether an account at the provider is the person's own.
function askAbout(account, label) {
  document.querySelector("h1").replaceChildren(...providerTexts.question.split(/(\{account\})/).map((part) => (part === "{account}" ? element("bdi", "", account) : part)));
  at("intro").textContent = fill(providerTexts.questionHelp, label);
  const answer = (confirm, textContent) => Object.assign(element("button", ""), { type: "button", id: confirm ? "send" : "provider", textContent, async onclick() {
    const to = await ask("/v1/session/oidc", { confirm });
    if (to) location.replace(to.link);
  } });
  form.replaceChildren(problem, answer(true, providerTexts.yes), answer(false, providerTexts.no));
  document.querySelector(".lost").remove();
}

// offerProvider shows the button if the cluster has a provider, and says why a visit there has failed.
async function offerProvider() {
  const here = new URL(location.href), outcome = here.searchParams.get("oidc");
  if (Object.hasOwn(providerTexts.outcomes, outcome)) {
    problem.textContent = providerTexts.outcomes[outcome];
    here.searchParams.delete("oidc");
    history.replaceState(null, "", here);
  }
  const { label, pending } = await fetch("/v1/session/oidc").then((answer) => answer.json()).catch(() => ({}));
  if (outcome === "confirm" && pending) return askAbout(pending, label);
  if (outcome === "confirm") problem.textContent = providerTexts.outcomes.expired;
  if (label) Object.assign(at("provider"), { textContent: fill(invited ? providerTexts.join : providerTexts.signIn, label), hidden: false, onclick: visitProvider });
}

at("reveal")?.addEventListener("click", () => {
  const show = at("password").type === "password";
  at("password").type = show ? "text" : "password";
  at("reveal").setAttribute("aria-pressed", show);
});

try { document.documentElement.dataset.theme = localStorage.getItem("theme") || ""; } catch { /* the system decides */ }

function element(tag, className, ...children) {
  const node = Object.assign(document.createElement(tag), { className });
  node.append(...children);
  return node;
}

const fill = (text, value) => text.replace(/\{\w+\}/, () => value);
const nameOf = (person) => person.display_name || person.name.replace(/^./u, (first) => first.toUpperCase());

// avatar has the colours of the web page, in the order of the accounts.
function avatar(person) {
  const node = Object.assign(element("span", `av a${person.order % 8}`, [...nameOf(person)][0].toUpperCase()), { title: nameOf(person) });
  node.setAttribute("role", "img");
  node.setAttribute("aria-label", nameOf(person));
  return node;
}

// showInvitation says who invites and to which lists, and asks for a display name. The account name stays for password managers.
function showInvitation(person, { by, lists, count }) {
  invited = true;
  document.body.className = "invited";
  document.querySelector("h1").textContent = by ? fill(words.by, nameOf(by)) : words.byNobody;
  at("step").textContent = fill(words.step, isSecureContext ? 3 : 2);
  at("inviter").append(by ? avatar(by) : "");
  at("intro").textContent = count ? words.lists : words.noLists;
  for (const list of lists) {
    const dot = element("i", `c${list.shade}`);
    dot.style.background = list.colour || "";
    at("lists").append(element("li", "", dot, element("bdi", "", list.title), ...list.people.map(avatar)));
  }
  if (count > lists.length) at("lists").append(element("li", "", fill(words.more, count - lists.length)));
  at("lists").hidden = !count;
  at("display-name").defaultValue = nameOf(person);
  for (const [id, hidden] of [["name", true], ["display-name", false]]) at(id).hidden = at(id).labels[0].hidden = hidden;
  at("password").labels[0].textContent = words.password;
  at("hint").textContent = fill(words.hint, person.name);
  button.textContent = words.button;
}

// The page keeps each person's waiting changes in a database of their own, and waiting comments in a second one.
globalThis.indexedDB?.databases?.().then((all) => {
  for (const { name } of all.filter((db) => db.name.startsWith("todod-"))) {
    const open = indexedDB.open(name);
    open.onupgradeneeded = () => open.transaction.abort(); // a sign-out has just deleted it
    open.onerror = (event) => event.preventDefault();
    open.onsuccess = () => {
      const store = open.result.objectStoreNames.contains("outbox") ? "outbox" : "changes";
      const count = open.result.transaction(store).objectStore(store).count();
      count.onsuccess = () => (at("waiting").hidden &&= count.result === 0);
      open.result.close();
    };
  }
}, () => {});

// deleteCopies deletes what the web page starts from: its document, which names a person, and everybody's to-dos, threads and
// pictures. Waiting changes and drafts stay. It waits at most two seconds for a database.
async function deleteCopies() {
  const clear = ({ name }) => new Promise((done) => {
    const open = indexedDB.open(name);
    open.onupgradeneeded = () => open.transaction.abort(); // a sign-out has just deleted it
    open.onerror = (event) => done(event.preventDefault());
    open.onsuccess = () => {
      const stores = ["picture", "opened", "uses"].filter((store) => open.result.objectStoreNames.contains(store));
      const tx = stores.length ? open.result.transaction(stores, "readwrite") : undefined;
      for (const store of stores) tx.objectStore(store).clear();
      open.result.close();
      if (tx) tx.oncomplete = tx.onabort = done;
      else done();
    };
  });
  const clearAll = async () => Promise.all((await indexedDB.databases()).filter((db) => /^todod\b/.test(db.name)).map(clear));
  await Promise.race([clearAll().catch(() => {}), new Promise((done) => setTimeout(done, 2000))]);
  await globalThis.caches?.delete("page").catch(() => {});
}

if (!welcome) deleteCopies();
if (!welcome) offerProvider();
if (form.dataset.kind === "welcome") {
  addEventListener("hashchange", () => location.reload()); // another link was opened in this tab
  form.hidden = true;
  ask("/v1/welcome", { code }).then((who) => {
    if (!who) {
      at("intro").textContent = problem.textContent;
      return;
    }
    at("name").value = who.person.name;
    form.hidden = false;
    if (who.invitation) showInvitation(who.person, who.invitation);
    offerProvider();
    if (!invited || !matchMedia("(pointer: coarse)").matches) at("password").focus(); // a keyboard would cover the invitation
  });
}
