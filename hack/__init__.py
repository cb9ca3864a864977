"""Tools for developers. They are neither tests nor part of the product; see README.md."""
