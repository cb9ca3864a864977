"""The base class of the sandbox's HTTP servers, which run on 127.0.0.1 in a background thread."""

import asyncio
import threading
from concurrent.futures import Future
from types import TracebackType
from typing import Self

from aiohttp import web

HOST = "127.0.0.1"


class LoopbackServer:
    """Serves plain HTTP/1.1 on 127.0.0.1 for the duration of a `with` block.

    The asyncio event loop runs in a background thread, which ends with the block. Any thread may
    read `url` while the server runs.
    """

    # The server closes a keep-alive connection after it has been idle for this many seconds.
    idle_seconds = 75.0

    def __init__(self, name: str, port: int) -> None:
        """Prepare a server whose thread is called `name`. Port 0 selects a free port."""
        self._port = port
        # Use a daemon thread. If Ctrl-C interrupts `__enter__` after the thread has started,
        # `__exit__` never runs, and a normal thread would keep the process from exiting.
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._started: Future[asyncio.AbstractEventLoop] = Future()
        self._stopping = asyncio.Event()

    def __enter__(self) -> Self:
        """Start the server and wait until it listens. Raises OSError if the port is in use."""
        self._thread.start()
        self._started.result()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        """Stop the server, cancel unfinished requests, and wait for the server's thread to end."""
        self._started.result().call_soon_threadsafe(self._stopping.set)
        self._thread.join()

    @property
    def url(self) -> str:
        """The server's base URL, such as `http://127.0.0.1:8080`."""
        return f"http://{HOST}:{self._port}"

    def _run(self) -> None:
        try:
            asyncio.run(self._serve())
        except OSError as error:
            self._started.set_exception(error)

    async def _serve(self) -> None:
        server = web.Server(self._answer, keepalive_timeout=self.idle_seconds, access_log=None)
        runner = web.ServerRunner(server, shutdown_timeout=0.1)
        await runner.setup()
        try:
            await web.TCPSite(runner, HOST, self._port).start()
            self._port = runner.addresses[0][1]
            self._started.set_result(asyncio.get_running_loop())
            await self._work()
        finally:
            await runner.cleanup()

    async def _work(self) -> None:
        """Wait until `__exit__` asks the server to stop."""
        await self._stopping.wait()

    async def _answer(self, request: web.BaseRequest) -> web.StreamResponse:
        raise NotImplementedError
