"""Provides a test bed that later tests can copy, so that a slow set-up runs only once."""

import random
import shutil

from sandbox.apiserver.app import ApiServer
from tests.support.bed import Bed


class CopyableBed(Bed):
    """A Bed whose API server stores its objects in `folder`.

    With an `original`, the bed starts with that bed's time and with a copy of its Kubernetes
    objects. The operator is a new one, as after a restart. The caller must copy lldap's database.
    """

    def __init__(self, folder, original=None):
        self._api_folder = folder
        self._original = original
        if original:
            shutil.copytree(original._api_folder, folder, dirs_exist_ok=True)
        super().__init__()

    def new_api(self, seed):
        """Return an API server. Only the bed's first API server uses the folder.

        `rebuild_cluster` calls this method again, and expects an API server without objects.
        """
        if hasattr(self, "api"):
            return super().new_api(seed)
        if self._original:
            # With the original's seed, a new object could get the UID of a copied object.
            seed += 1
        return ApiServer(self.clock, random.Random(seed), folder=self._api_folder)

    def _install(self):
        if self._original:
            self.clock.advance(self._original.clock.monotonic() - self.clock.monotonic())
        else:
            super()._install()
