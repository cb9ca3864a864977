"""Runs the operator's informers so that the reflector threads call the handlers directly."""

import threading
from functools import partial

from controller.process.loop import Loops
from informers import Registration, SharedInformer


def run_reflectors(informer: SharedInformer, loops: Loops) -> None:
    """Start one thread for each reflector. These threads also call the event handlers.

    The operator's handlers do little more than enqueue keys, so waking a separate handler thread
    would cost more than the call itself. Use `run_informer` instead if a handler may block.
    """
    for registration in informer.registrations:
        registration.on_pending(partial(_deliver, registration, threading.Lock()))
    for reflector in informer.reflectors:
        loops.run(f"reflector {reflector.name}", reflector.step, on_stop=reflector.stop)


def _deliver(registration: Registration, lock: threading.Lock) -> None:
    # Each watched namespace has its own reflector thread, but a handler is not thread-safe.
    with lock:
        registration.step()
