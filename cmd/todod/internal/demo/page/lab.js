// The page of the Raft lab. It shows what /state reports, and sends the command of a button to /command.

const pollEvery = 300; // milliseconds
const nodes = document.querySelector("#nodes");
const answers = document.querySelector("#answers");
const status = document.querySelector("#status");

// The tooltips of the buttons, by their text.
const tooltips = {
  put: "Write the key through this node. A follower passes the write to the leader.",
  get: "Read the key at this node. A majority first confirms the leader, so the answer is current.",
  "get stale": "Read the key from this node's own copy. The node asks nobody, so the answer may be out of date.",
  kill: "Kill this node's process, as kill -9 does. Its log stays on disk.",
  start: "Start this node again, with the log that it has on disk.",
  freeze: "Suspend this node, as when a laptop sleeps. It notices nothing until you thaw it.",
  thaw: "Let this frozen node run again.",
  cut: "Cut this node off from the other nodes. You can still reach it.",
  "cut --put": "Put the key at this leader, and cut the leader off after it has stored the entry and before it has sent it.",
  snapshot: "Make this node take a snapshot of its data, and cut its log to one entry.",
  heal: "Connect all nodes again.",
  join: "Add a fourth or a fifth node.",
};

let running = ""; // the command that has not been answered yet
let lastExchange = 0;
let requests = 0;
let lastShown = 0; // the number of the request whose state the page shows

function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

function explainButtons(part) {
  for (const button of part.querySelectorAll("button")) button.title = tooltips[button.textContent];
}

// cardOf returns the card of a node. Cards are never replaced, so their buttons keep the focus.
function cardOf(id) {
  let card = document.getElementById(id);
  if (!card) {
    card = document.querySelector("#card").content.firstElementChild.cloneNode(true);
    card.id = id;
    card.ariaLabel = id;
    card.querySelector("h2").textContent = id;
    card.querySelector(".strip").ariaLabel = `The log of ${id}`;
    nodes.append(card);
  }
  return card;
}

function cellOf(cell) {
  const entry = element("div", "entry");
  if (cell.term) {
    entry.append(element("b", "", `t${cell.term}`), cell.label);
    entry.title = `Entry ${cell.index} of term ${cell.term}: ${cell.label}\n${cell.purpose}`;
    entry.classList.toggle("by-cluster", Boolean(cell.by_cluster));
    entry.style.setProperty("--hue", 70 + ((cell.term * 100 + 240) % 260)); // far apart, and never the red of a cut
  } else if (cell.state === "compacted") {
    entry.append("in the snapshot");
  }
  return element("li", cell.state, element("div", "index", cell.index), entry, element("span", "unseen", cell.state));
}

// canPress reports whether a command can work at a node.
function canPress(command, node) {
  if (node.frozen) {
    return command.startsWith("thaw") || command.startsWith("kill");
  }
  if (command.startsWith("cut")) {
    return node.running && !node.cut && (node.role === "leader" || !command.includes("--put"));
  }
  return node.running || (command.startsWith("start") && node.note !== "removed");
}

function showNode(node) {
  const card = cardOf(node.id);
  const text = JSON.stringify(node);
  if (card.shown === text) return;
  card.shown = text;

  card.classList.toggle("leader", node.running && !node.frozen && node.role === "leader");
  card.classList.toggle("apart", node.note !== "");
  card.classList.toggle("killed", !node.running);
  card.classList.toggle("frozen", node.frozen);
  card.querySelector(".role").textContent = node.running ? node.role : "";
  card.querySelector(".note").textContent = node.note;
  const vote = node.vote ? `voted for ${node.vote}` : "no vote in this term";
  card.querySelector(".facts").textContent = `term ${node.term}, ${vote}, committed up to ${node.commit}`;
  card.querySelector(".processes").textContent = node.processes && `list processes: ${node.processes}`;
  card.querySelector(".strip").replaceChildren(...(node.cells ?? []).map(cellOf));

  const power = card.querySelector(".power");
  power.textContent = node.running ? "kill" : "start";
  power.dataset.command = `${power.textContent} NODE`;
  const frost = card.querySelector(".frost");
  frost.textContent = node.frozen ? "thaw" : "freeze";
  frost.dataset.command = `${frost.textContent} NODE`;
  for (const button of card.querySelectorAll("button")) {
    button.ariaDisabled = String(!canPress(button.dataset.command, node));
  }
  explainButtons(card);
}

function showExchange(exchange) {
  if (exchange.number <= lastExchange) return;
  lastExchange = exchange.number;
  answers.querySelector(".hint")?.remove();
  const isTable = ["log", "help"].includes(exchange.command.trim());
  answers.append(element("p", isTable ? "table" : "", element("code", "", `> ${exchange.command}`), exchange.answer));
  answers.scrollTop = answers.scrollHeight;
}

// load shows the state that a request returns, unless that of a later request is shown.
async function load(path, options) {
  const number = ++requests;
  try {
    const state = await (await fetch(path, options)).json();
    if (number > lastShown || options) {
      lastShown = options ? requests : number;
      state.nodes.forEach(showNode);
      state.exchanges?.forEach(showExchange);
    }
    return true;
  } catch {
    return false;
  }
}

function showStatus(reached) {
  const text = reached ? running && `Running ${running} …` : "The lab has ended. Start it again, and open its new address.";
  if (status.textContent !== text) status.textContent = text;
  document.body.classList.toggle("busy", text !== "");
}

async function press(button) {
  const words = { NODE: button.closest(".card")?.id, KEY: document.querySelector("#key").value.trim() };
  running = button.dataset.command.replace(/NODE|KEY/g, (word) => words[word]);
  showStatus(true);
  const reached = await load("command", { method: "POST", body: running });
  running = "";
  showStatus(reached);
}

// A button that cannot work still sends its command, so that the lab says why.
document.addEventListener("click", (event) => {
  const button = event.target.closest("button");
  if (button && !running) press(button);
});

explainButtons(document.querySelector("header"));
for (;;) {
  showStatus(await load("state"));
  await new Promise((resolve) => setTimeout(resolve, pollEvery));
}
