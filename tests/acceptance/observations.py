"""Helpers that observe retries, events and status writes from outside the operator."""


def _reconciles(bed, kind):
    return sum(
        sample.value
        for family in bed.metrics.registry.collect()
        for sample in family.samples
        if sample.name == "controller_runtime_reconcile_total"
        and sample.labels["controller"].lower() == kind.lower()
    )


def retry_delays(bed, kind, step=1):
    """Advance the clock, and return the seconds between the kind's next three reconciles."""
    bed.settle()
    times, count = [], _reconciles(bed, kind)
    for tick in range(200):
        bed.run(step, step=step)
        if (now := _reconciles(bed, kind)) != count:
            times, count = [*times, tick * step], now
        if len(times) == 3:
            return [times[1] - times[0], times[2] - times[1]]
    raise AssertionError(f"the {kind} was reconciled only after {times} seconds")


def event_reasons(bed, subject):
    """Return the reasons of the events about one object, such as "LldapUser alice"."""
    return {reason for about, _, reason, _ in bed.events.seen if about == subject}


def status_patch_types(bed, name):
    """Return the content types of the operator's writes to the status of an object."""
    return {
        value
        for each in bed.api_transport.calls
        if each.call.path.endswith(f"/{name}/status")
        for header, value in each.call.headers.items()
        if header.lower() == "content-type"
    }
