"""An in-memory cache of Kubernetes objects that follows the API server, as in client-go.

A controller reads objects far more often than they change, and must learn of every change. A
*reflector* lists and then watches the objects of one kind. The *store* caches and indexes them. A
*shared informer* joins the two, and notifies its *handlers* after it has updated the store.

For example, a person edits the LldapUser default/alice. The reflector reads the MODIFIED event from
its watch. The informer replaces the object in the store and queues an `on_update` call for each
handler. A handler enqueues the key, and a worker later reads the object through the Lister. If a
watch fails, the reflector waits and retries. If it cannot resume the watch, it lists again, and the
informer reports the differences from the store as additions, updates and deletions.

- Objects are plain dicts of parsed JSON. They are shared, so callers must not modify them.
- The package starts no thread. The caller runs the `step()` methods, which return the seconds until
  the next step. Clocks, randomness and the transport are injected.
- Requests have timeouts, and another thread can abort a request or a watch. A failed request raises
  a subclass of ApiFailure (see errors.py).

Read informer.py first, then reflector.py. The layers below them are listwatch.py, rest.py (JSON
requests) and apiclient.py (HTTP).
"""

from informers.apiclient import ApiClientTransport
from informers.errors import (
    AnswerTooLarge,
    ApiFailure,
    ConnectionFailed,
    DeadlineExceeded,
    EndOfStream,
    GarbledStream,
    StatusError,
    StatusKind,
    StreamClosed,
    UnexpectedAnswer,
)
from informers.handler import Handler, Registration
from informers.informer import SharedInformer, by_namespace
from informers.listwatch import ListerWatcher, ListPage, ListWatch, WatchEvent, WatchStream
from informers.objects import (
    Object,
    Transform,
    drop_managed_fields,
    drop_metadata,
    key_of,
    object_key,
)
from informers.reflector import Clock, InformerMetrics, Reflector, ReflectorTarget
from informers.rest import PatchType, RestClient, RestMetrics
from informers.store import IndexFunc, Lister, Store
from informers.transport import BeforeSend, RawResponse, RawStream, Transport

__all__ = [
    "AnswerTooLarge",
    "ApiClientTransport",
    "ApiFailure",
    "BeforeSend",
    "Clock",
    "ConnectionFailed",
    "DeadlineExceeded",
    "EndOfStream",
    "GarbledStream",
    "Handler",
    "IndexFunc",
    "InformerMetrics",
    "ListPage",
    "ListWatch",
    "Lister",
    "ListerWatcher",
    "Object",
    "PatchType",
    "RawResponse",
    "RawStream",
    "Reflector",
    "ReflectorTarget",
    "Registration",
    "RestClient",
    "RestMetrics",
    "SharedInformer",
    "StatusError",
    "StatusKind",
    "Store",
    "StreamClosed",
    "Transform",
    "Transport",
    "UnexpectedAnswer",
    "WatchEvent",
    "WatchStream",
    "by_namespace",
    "drop_managed_fields",
    "drop_metadata",
    "key_of",
    "object_key",
]
