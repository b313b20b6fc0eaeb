// Actions in Thunderbird's main window, for TestAppsThunderbird. Marionette runs this with Thunderbird's own privileges.
// Each action uses the controls of the window, or the function that its menu item calls.
const win = Services.wm.getMostRecentWindow("mail:3pane");
const { cal } = win;
const tree = win.document.getElementById("calendar-task-tree");

/**
 * Polls until find returns something, for at most 30 seconds.
 * @template T @param {string} what @param {() => T | Promise<T>} find @returns {Promise<T>}
 */
async function waitFor(what, find) {
  for (const end = Date.now() + 30_000; Date.now() < end; ) {
    const found = await find();
    if (found) return found;
    await new Promise((resolve) => win.setTimeout(resolve, 50));
  }
  throw new Error(`no ${what}; the rows are: ${tree.mTaskArray.map(rowName).join(", ")}`);
}

/** Returns a name such as "Bins 20310304". @param {calITodo} task @returns {string} */
function rowName(task) {
  return task.dueDate ? `${task.title} ${task.dueDate.icalString.slice(0, 8)}` : task.title;
}

/** Waits for a row and selects it. @param {string} name @returns {Promise<number>} its index */
async function select(name) {
  const task = await waitFor(`row ${name}`, () => tree.mTaskArray.find((t) => rowName(t) === name));
  const index = tree.mTaskArray.indexOf(task);
  tree.mTreeView.selection.select(index);
  return index;
}

/** @param {string} name @returns {calICalendar} */
function calendarNamed(name) {
  return cal.manager.getCalendars().find((c) => c.name === name);
}

/** Returns the first line and the headers of a request, without its token. @param {nsIHttpChannel} channel @returns {string} */
function headOf(channel) {
  let text = `${channel.requestMethod} ${channel.URI.pathQueryRef}\n`;
  channel.visitRequestHeaders((name, value) => {
    if (name !== "Authorization") text += `${name}: ${value}\n`;
  });
  return text;
}

/** Returns the body of a request that is not sent yet. @param {nsIHttpChannel} channel @returns {string} */
function bodyOf(channel) {
  const stream = channel.QueryInterface(Ci.nsIUploadChannel).uploadStream;
  if (!stream) return "";

  const { NetUtil } = ChromeUtils.importESModule("resource://gre/modules/NetUtil.sys.mjs");
  const seekable = stream.QueryInterface(Ci.nsISeekableStream);
  seekable.seek(0, 0);
  const body = NetUtil.readInputStreamToString(stream, stream.available()); // a charset would close the stream
  seekable.seek(0, 0);
  return `${body.replaceAll("\r\n", "\n").trimEnd()}\n`;
}

const actions = {
  /** Opens the tasks of the next seven days, and starts to record requests. */
  async start() {
    await waitFor("calendar", () => win.gMailInit?.delayedStartupFinished && cal.manager.getCalendars().length);
    Services.prefs.setBoolPref("signon.rememberSignons", true); // Marionette turns this default off
    win.document.getElementById("tabmail").openTab("tasks", {});
    win.taskViewUpdate("throughsevendays");
    win.requests = [];
    const record = (channel) => {
      win.requests.push({ channel: channel.QueryInterface(Ci.nsIHttpChannel), body: bodyOf(channel) });
    };
    Services.obs.addObserver(record, "http-on-modify-request");
  },

  /** Returns the requests since the last call. @returns {string[]} */
  requests() {
    // The headers are read only now, because Sec-Fetch-Mode is added after a request is recorded.
    return win.requests.splice(0).map(({ channel, body }) => `${headOf(channel)}\n${body}`);
  },

  /**
   * Follows New Calendar > On the Network.
   * @param {string} url @param {string} name @param {string} token @returns {Promise<string[]>} the lists that it offers
   */
  async signIn(url, name, token) {
    const wizard = win.openDialog("chrome://calendar/content/calendar-creation.xhtml", "wizard", "chrome");
    await new Promise((resolve) => wizard.addEventListener("load", () => win.setTimeout(resolve), { once: true }));
    const element = (id) => wizard.document.getElementById(id);
    const dialog = element("calendar-creation-dialog");
    element("calendar-type").value = "network";
    dialog.getButton("accept").click();
    element("network-username-input").value = name;
    element("network-location-input").value = url;
    wizard.findCalendars(token, true); // as the password prompt does

    const status = () => wizard.document.querySelector(".network-status-row").getAttribute("status");
    await waitFor("answer in the wizard", () => status() !== "loading");
    if (element("panel-select-calendars").hidden) throw new Error(`the wizard reports ${status()}`);
    await waitFor("saved password", async () => (await Services.logins.getAllLogins()).length);
    const offered = [...element("network-calendar-list").children].map((item) => item.calendar.name);
    dialog.getButton("accept").click();
    return offered.sort();
  },

  /** Waits until a row is shown. @param {string} row */
  async show(row) {
    await select(row);
  },

  /** Waits until a row is no longer shown. @param {string} row */
  async lose(row) {
    await waitFor(`end of ${row}`, () => !tree.mTaskArray.some((t) => rowName(t) === row && !t.isCompleted));
  },

  /** Does what Synchronize does. */
  sync() {
    cal.view.getCompositeCalendar(win).refresh();
  },

  /** Types a title into the field above the tasks. @param {string} list @param {string} title */
  add(list, title) {
    cal.view.getCompositeCalendar(win).defaultCalendar = calendarNamed(list);
    const field = win.document.getElementById("view-task-edit-field");
    field.value = title;
    win.taskEdit.onKeyPress({ key: "Enter", target: field });
  },

  /** Clicks the checkbox of a row. @param {string} row */
  async tick(row) {
    const element = tree.querySelector('[itemproperty="completed"]');
    tree.mTreeView.cycleCell(await select(row), { element });
  },

  /** Chooses Postpone Task > 1 Day. @param {string} row */
  async postpone(row) {
    await select(row);
    win.contextPostponeTask("P1D");
  },

  /** Chooses another calendar in the context menu. @param {string} row @param {string} list */
  async move(row, list) {
    await select(row);
    win.contextChangeTaskCalendar({ target: { calendar: calendarNamed(list) } });
  },
};

const [action, ...rest] = arguments;
return Promise.resolve(actions[action](...rest)).then((texts) => texts ?? []);
