"""Provides a scriptable TCP server on 127.0.0.1, and helpers that send HTTP requests to it."""

import contextlib
import re
import socket
import struct
import threading

import pytest

from lldap import Unavailable

_LENGTH = re.compile(rb"content-length: *(\d+)", re.IGNORECASE)
# The timeout in seconds for each blocking operation of the server.
_DEADLINE = 10.0


class Connection:
    """The server's side of one accepted connection. Each connection has its own thread."""

    def __init__(self, sock, stop):
        self.sock = sock
        self.stop = stop
        self.closed = threading.Event()
        self.requests = []
        self._read = b""

    def request(self):
        """Read and return one HTTP request, or b"" if the client disconnects before its end."""
        while b"\r\n\r\n" not in self._read:
            piece = self.sock.recv(65536)
            if not piece:
                return b""
            self._read += piece
        head, _, body = self._read.partition(b"\r\n\r\n")
        found = _LENGTH.search(head)
        length = int(found[1]) if found else 0
        while len(body) < length:
            piece = self.sock.recv(65536)
            if not piece:
                return b""
            body += piece
        self._read = body[length:]
        self.requests.append(head + b"\r\n\r\n" + body[:length])
        return self.requests[-1]

    def answer(self, body=b"{}", status="200 OK", *headers):
        """Send a complete HTTP response."""
        lines = [f"HTTP/1.1 {status}", f"Content-Length: {len(body)}", *headers]
        self.sock.sendall("\r\n".join(lines).encode() + b"\r\n\r\n" + body)

    def drip(self, data, seconds=0.05):
        """Send one byte of `data` every `seconds`. Stop early if either side shuts down."""
        with contextlib.suppress(OSError):
            for position in range(len(data)):
                self.sock.sendall(data[position : position + 1])
                if self.stop.wait(seconds):
                    return

    def reset(self):
        """End the connection with RST."""
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.sock.close()


class LoopbackServer:
    """A TCP server that passes the nth connection to the nth handler.

    The last handler also serves all further connections.
    """

    def __init__(self, *handlers, tls=None):
        self.connections = []
        self._handlers = handlers
        self._tls = tls
        self._stop = threading.Event()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._threads = [threading.Thread(target=self._accept)]

    @property
    def url(self):
        return f"{'https' if self._tls else 'http'}://127.0.0.1:{self.port}"

    @property
    def requests(self):
        return [request for connection in self.connections for request in connection.requests]

    def __enter__(self):
        self._threads[0].start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        for thread in self._threads:
            thread.join(_DEADLINE)

    def _accept(self):
        while True:
            try:
                sock, _ = self._listener.accept()
            except OSError:
                return
            number = min(len(self.connections), len(self._handlers) - 1)
            connection = Connection(sock, self._stop)
            self.connections.append(connection)
            thread = threading.Thread(target=self._serve, args=(connection, number))
            self._threads.append(thread)
            thread.start()

    def _serve(self, connection, number):
        connection.sock.settimeout(_DEADLINE)
        with contextlib.suppress(OSError):
            if self._tls is not None:
                connection.sock = self._tls.wrap_socket(connection.sock, server_side=True)
            self._handlers[number](connection)
        connection.sock.close()
        connection.closed.set()


def answer_all(connection):
    """Answer every request of the connection with `{}`."""
    while connection.request():
        connection.answer()


def hang(connection):
    """Read the request and never answer."""
    connection.request()
    connection.stop.wait(_DEADLINE)


HEADERS = {"Content-Type": "application/json", "Authorization": "Bearer S3cr3t-TOKEN"}
BODY = b'{"password": "S3cr3t-CANARY"}'


def send(transport, *, timeout=5.0, body=BODY, max_bytes=1000, before_send=None):
    """Send a POST with secrets in its headers and default body, and return the response."""
    return transport.send(
        "POST",
        "/api/graphql",
        headers=HEADERS,
        body=body,
        timeout=timeout,
        max_bytes=max_bytes,
        before_send=before_send,
    )


def failure(transport, *, timeout=5.0):
    """Send a request that must fail, check that the error leaks no secret, and return the error."""
    with pytest.raises(Unavailable) as caught:
        send(transport, timeout=timeout)
    error = caught.value
    assert error.__context__ is None
    assert error.__cause__ is None
    assert "S3cr3t" not in f"{error!r}{error.__dict__}"
    return error
