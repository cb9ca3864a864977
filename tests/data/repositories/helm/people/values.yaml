groups:
  family: []
  media: [family]
users:
  alice: {groups: [family]}
  bob: {groups: [media]}
