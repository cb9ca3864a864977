"""Environment variables that lower the CPU time of the programs that tests start.

The variables do not change the results of the programs. A helper that builds a program's
environment from scratch should include them.
"""

TUNING = {
    # Let the Go programs, such as kube-apiserver and kubectl, collect garbage less often. That
    # costs about 150 MiB of memory for each API server.
    "GOGC": "400",
    # Several tests run at once, so a Go program's other threads would mostly search for work.
    "GOMAXPROCS": "1",
    # Let malloc use huge pages, as the image does. Argon2 fills 50 MiB of memory for each hash.
    "GLIBC_TUNABLES": "glibc.malloc.hugetlb=1",
}
