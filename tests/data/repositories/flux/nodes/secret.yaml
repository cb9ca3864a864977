kind: Secret
metadata: {name: node}
stringData:
  token: {{ token }}
