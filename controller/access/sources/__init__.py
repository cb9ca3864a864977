"""The three sources of reasons for a membership. No source imports another."""
