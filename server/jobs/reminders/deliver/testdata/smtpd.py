"""smtpd.py DIR runs aiosmtpd with DIR/tls.pem, and prints its addresses: for implicit TLS, for STARTTLS, without TLS,
for STARTTLS with a greeting after 30 s, for implicit TLS with an offer of STARTTLS, and for implicit TLS without NOOP.

It decodes each mail into DIR/RECIPIENT. Some recipients make it fail, or delay its confirmation.
"""
import asyncio
import email.policy
import os
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult


class Handler:
    async def auth_CRAM__MD5(self, server, args):
        """Offered, but impossible to check, as on a server that stores hashes."""
        return AuthResult(success=False, handled=False)

    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        refusals = {
            "unknown": f"550 {address} is not here",
            "busy": "451 try later",
            "wordy": '550-No such "user".\r\n550 Check the spelling.',
        }
        return refusals.get(address.split("@")[0], "250 OK")

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        with open(envelope.rcpt_tos[0], "a", encoding="utf-8") as out:
            print(envelope.mail_from, mail["Message-ID"], mail["Subject"], *mail.get_content().splitlines(), sep="\n", file=out)
        await asyncio.sleep({"slow": 30, "stuck": 600}.get(envelope.rcpt_tos[0].split("@")[0], 0))
        if envelope.rcpt_tos[0].startswith("hangup"):
            server.loop.call_soon(server.transport.close)
        return "250 OK"


class LateSMTP(SMTP):
    async def push(self, status):
        if status.startswith("220 localhost"):
            await asyncio.sleep(30)
        await super().push(status)


class ProxiedSMTP(SMTP):
    """Behind a TLS proxy, a server does not know that the connection is encrypted."""

    async def push(self, status):
        if status == "250 HELP":
            await super().push("250-STARTTLS")
        await super().push(status)


class TerseSMTP(SMTP):
    async def smtp_NOOP(self, argument):
        await self.push("502 not implemented")


def login(server, session, envelope, mechanism, data):
    return AuthResult(success=data.login in (b"ann", b"ann@example.org") and data.password == b"two words", handled=False)


async def listen(implicit, kind=SMTP, **options):
    def session():
        return kind(Handler(), hostname="localhost", authenticator=login, auth_required=True, **options)

    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", 0, ssl=implicit)
    print("%s:%d" % server.sockets[0].getsockname(), flush=True)


async def main():
    os.chdir(sys.argv[1])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("tls.pem")
    await listen(tls, auth_require_tls=False)
    await listen(None, tls_context=tls, require_starttls=True, auth_exclude_mechanism=["PLAIN"])
    await listen(None, auth_require_tls=False)
    await listen(None, LateSMTP, tls_context=tls, require_starttls=True)
    await listen(tls, ProxiedSMTP, auth_require_tls=False)
    await listen(tls, TerseSMTP, auth_require_tls=False)
    await asyncio.sleep(600)  # ends even if the test was killed


asyncio.run(main())
