"""Re-exports `controller.process.clock`, so that imports written for release 0.1.0 still work."""

from controller.process.clock import Clock, SystemClock

__all__ = ["Clock", "SystemClock"]
