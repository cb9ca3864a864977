"""A TCP proxy on loopback that can drop or stall connections, and can terminate TLS."""

import asyncio
import contextlib
import enum
import threading
from urllib.parse import urlsplit

from tests.support.envtest import START_SECONDS

PIECE = 64 * 1024


class Way(enum.Enum):
    """How the proxy treats connections."""

    OPEN = enum.auto()
    # Existing connections are aborted, and new connections are closed at once.
    CUT = enum.auto()
    # Connections stay open, but their data is not forwarded.
    HANGS = enum.auto()


class Proxy:
    """Forwards TCP connections to `target`. Any thread may call `turn` to simulate an outage.

    If `tls` is an SSL context, clients connect with TLS. The connection to `target` is unencrypted.
    """

    def __init__(self, target, *, tls=None):
        parts = urlsplit(target)
        self._target = (parts.hostname or "", parts.port or 80)
        self.tls = tls
        self.port = 0
        self._way = Way.OPEN
        self._only = b""
        self._thread = threading.Thread(target=self._run, name="proxy")
        self._ready = threading.Event()
        self._loop = None
        self._stopping = asyncio.Event()
        self._moved = asyncio.Event()
        self._open = set()
        self.holds = threading.Event()
        """An event that is set once the proxy has stalled some data."""

    def __enter__(self):
        self._thread.start()
        assert self._ready.wait(START_SECONDS)
        return self

    def __exit__(self, kind, error, trace):
        self._call(self._stopping.set)
        self._thread.join()

    @property
    def url(self):
        """The URL on which the proxy listens."""
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.port}"

    def turn(self, way, *, only=b""):
        """Switch how the proxy treats existing and new connections.

        With `Way.HANGS` and `only`, a connection stalls only when a chunk of its data contains the
        bytes `only`.
        """

        def change():
            self._way, self._only = way, only
            if way is Way.CUT:
                for writer in self._open:
                    writer.transport.abort()
            self._moved.set()
            self._moved = asyncio.Event()

        self._call(change)

    def _call(self, function):
        self._loop.call_soon_threadsafe(function)

    def _run(self):
        asyncio.run(self._serve())

    async def _serve(self):
        self._loop = asyncio.get_running_loop()
        server = await asyncio.start_server(self._accept, "127.0.0.1", 0, ssl=self.tls)
        self.port = server.sockets[0].getsockname()[1]
        self._ready.set()
        async with server:
            await self._stopping.wait()
            self._way = Way.CUT
            self._moved.set()
            for writer in self._open:
                writer.transport.abort()
            # Wait for the connection handlers, because asyncio logs errors if the loop ends first.
            while self._open:
                await asyncio.sleep(0.01)

    async def _accept(self, reader, writer):
        self._open.add(writer)
        try:
            if self._way is Way.CUT:
                return
            with contextlib.suppress(OSError):
                await self._pass_on(reader, writer)
        finally:
            self._open.discard(writer)
            writer.transport.abort()

    async def _pass_on(self, reader, writer):
        far_reader, far_writer = await asyncio.open_connection(*self._target)
        self._open.add(far_writer)
        try:
            pumps = [
                asyncio.create_task(self._pump(reader, far_writer)),
                asyncio.create_task(self._pump(far_reader, writer)),
            ]
            await asyncio.wait(pumps, return_when=asyncio.FIRST_COMPLETED)
            for pump in pumps:
                pump.cancel()
            await asyncio.gather(*pumps, return_exceptions=True)
        finally:
            self._open.discard(far_writer)
            far_writer.transport.abort()

    async def _pump(self, reader, writer):
        # The client or the target may close its connection at any time.
        with contextlib.suppress(OSError):
            while piece := await reader.read(PIECE):
                while self._way is Way.HANGS and self._only in piece:
                    self.holds.set()
                    await self._moved.wait()
                writer.write(piece)
                await writer.drain()
