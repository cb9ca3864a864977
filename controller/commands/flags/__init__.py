"""The flags of the commands. Each Tab loads this package, so it imports nothing slow."""
