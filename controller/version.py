"""The version number of this release of the operator."""

VERSION = "0.17.0"
