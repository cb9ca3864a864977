"""The model test of access.

`histories` makes and shrinks histories, `model` says what the manual promises for them, `player`
plays them on the operator, and `comparison` holds the two together.
"""
