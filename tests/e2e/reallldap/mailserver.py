"""Provides an SMTP server on loopback, which keeps the messages that lldap sends."""

import email
import email.policy
import queue
import socketserver
import threading
from contextlib import contextmanager


class _Session(socketserver.StreamRequestHandler):
    """Accepts every command, which is all that one well-behaved client needs."""

    def handle(self):
        self.wfile.write(b"220 localhost\r\n")
        recipients = []
        while (line := self.rfile.readline()) and not line.startswith(b"QUIT"):
            if line.startswith(b"RCPT"):
                recipients.append(line.decode().partition("<")[2].partition(">")[0])
            elif line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                self.server.inbox.put((recipients, self._read_text()))
            self.wfile.write(b"250 ok\r\n")
        if line:
            self.wfile.write(b"221 bye\r\n")

    def _read_text(self):
        lines = []
        while (line := self.rfile.readline()) not in {b".\r\n", b""}:
            lines.append(line.removeprefix(b"."))
        return email.message_from_bytes(b"".join(lines), policy=email.policy.SMTP).get_content()


@contextmanager
def mail_server():
    """Yield the server's port, and a queue with the recipients and the text of each message."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), _Session) as server:
        server.daemon_threads = True
        server.inbox = queue.Queue()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1], server.inbox
        finally:
            server.shutdown()
