// The strings of phone.ts. The steps use the words of each system's own menus.

import { texts } from "../base/texts.ts";

export const t = texts(
  {
    title: "Connect a phone",
    local: "Only this computer reaches todod so far. To let phones in, run this once on it:",
    plain:
      "This address does not use HTTPS, so an iPhone will not send a password to it. To turn on HTTPS, run on the node:",
    command: "Command",
    browser: "This page on the phone",
    browserHelp: "Scan the code, sign in, and add the page to the home screen. It then works without a connection too.",
    pageAddress: "Address of the page",
    pageCode: "The address as a QR code",
    app: "A to-do app",
    appHelp: "Apps that speak CalDAV show your lists. Each gets a token of its own instead of your password.",
    noAccounts: "Apps that speak CalDAV show your lists. Without accounts any name and password will do.",
    server: "Server",
    address: "Address",
    user: "User name",
    password: "Password",
    tokenBelow: "Create a token below.",
    tokenOnce: "Copy it now. It is not shown again.",
    tokenFor: "Name of the phone or program",
    tokenName: "Give the token a short name, such as “my phone”.",
    createToken: "Create token",
    certificate: "Download the cluster's certificate",
    fingerprint: "Its SHA-256 fingerprint:",
    iphone: {
      name: "iPhone and iPad",
      trust: [
        "Open this screen in Safari, download the certificate and allow the profile.",
        "Install it in Settings > General > VPN & Device Management.",
        "Turn it on in Settings > General > About > Certificate Trust Settings.",
      ],
      steps: [
        "Open Settings > Apps > Reminders > Reminders Accounts.",
        "Choose Add Account > Other > Add CalDAV Account.",
        "Enter the server, user name and password from above.",
        "Open Reminders. Your lists are under the new account.",
      ],
    },
    android: {
      name: "Android",
      trust: [
        "Download the certificate.",
        "Install it in Settings > Security > Encryption & credentials > Install a certificate > CA certificate.",
      ],
      steps: [
        "Install the app Tasks.org.",
        "In the app, open Settings > Add account > CalDAV.",
        "Enter the address, user name and password from above. They also work in DAVx5.",
      ],
    },
  },
  {
    title: "Telefon verbinden",
    local: "Bisher erreicht nur dieser Rechner todod. Für Telefone führe darauf einmal das aus:",
    plain:
      "Diese Adresse benutzt kein HTTPS, also schickt ein iPhone ihr kein Passwort. Für HTTPS führe auf dem Knoten aus:",
    command: "Befehl",
    browser: "Diese Seite auf dem Telefon",
    browserHelp:
      "Scanne den Code, melde dich an und leg die Seite auf den Startbildschirm. Dann geht sie auch ohne Verbindung.",
    pageAddress: "Adresse der Seite",
    pageCode: "Die Adresse als QR-Code",
    app: "Eine Aufgaben-App",
    appHelp: "Apps, die CalDAV sprechen, zeigen deine Listen. Jede bekommt ein eigenes Token statt deines Passworts.",
    noAccounts: "Apps, die CalDAV sprechen, zeigen deine Listen. Ohne Konten sind Name und Passwort beliebig.",
    server: "Server",
    address: "Adresse",
    user: "Benutzername",
    password: "Passwort",
    tokenBelow: "Erzeuge unten ein Token.",
    tokenOnce: "Kopiere es jetzt. Es wird nicht noch einmal gezeigt.",
    tokenFor: "Name des Telefons oder Programms",
    tokenName: "Gib dem Token einen kurzen Namen, etwa „mein Telefon“.",
    createToken: "Token erzeugen",
    certificate: "Zertifikat des Clusters laden",
    fingerprint: "Sein SHA-256-Fingerabdruck:",
    iphone: {
      name: "iPhone und iPad",
      trust: [
        "Öffne diese Ansicht in Safari, lade das Zertifikat und erlaube das Profil.",
        "Installiere es unter Einstellungen > Allgemein > VPN und Geräteverwaltung.",
        "Schalte es unter Einstellungen > Allgemein > Info > Zertifikatsvertrauenseinstellungen ein.",
      ],
      steps: [
        "Öffne Einstellungen > Apps > Erinnerungen > Erinnerungen-Accounts.",
        "Wähle Account hinzufügen > Andere > CalDAV-Account hinzufügen.",
        "Gib Server, Benutzername und Passwort von oben ein.",
        "Öffne Erinnerungen. Deine Listen stehen unter dem neuen Account.",
      ],
    },
    android: {
      name: "Android",
      trust: [
        "Lade das Zertifikat.",
        "Installiere es unter Einstellungen > Sicherheit > Verschlüsselung und Anmeldedaten > Zertifikat installieren > CA-Zertifikat.",
      ],
      steps: [
        "Installiere die App Tasks.org.",
        "Öffne in der App Einstellungen > Konto hinzufügen > CalDAV.",
        "Gib Adresse, Benutzername und Passwort von oben ein. Sie passen auch für DAVx5.",
      ],
    },
  },
);
