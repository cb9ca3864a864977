"""Has values of a password Secret that a tool should have replaced, and values that look so."""

UNFILLED = [
    '"${DANA_PASSWORD}"', "'$DANA_PASSWORD'", "${{ secrets.DANA }}",
    "${DANA_PASSWORD}", "${MY_DOG}", "${pw:-fallback}", "${P}", "$DANA_PASSWORD", "$PASSWORD\n",
    "$LLDAP_PASSWORD_DANA", "$dana_password", "$DBPASS", "$(DANA)", "$(cat /run/pw)", "$env:Dana",
    "%DANA_PW%", "__DANA_PW__", "@DANA_PW@", "#{Dana}#", "((dana))", "<your-password>",
    "{PASSWORD}", "{{ .wiki_password }}", "{{- .Values.pw | quote -}}", "{% raw %}", "<%= @pw %>",
    "<no value>", " <no value>\n", "<path:secret/data/people/dana#password>", "op://home/lldap/pw",
    "ref+vault://kv/lldap#/pw", "secretref+awssm://pw", "vault:kv/a#pw",
    "<SOPS:pw:PLACEHOLDER>",
]  # fmt: skip
CHOSEN = [
    "$MY_DOG", "<MY_DOG>", "%MY_DOG%", "$MY_PASSION", "$name", "pa$$w0rd", "$ecret", "{curly}",
    "x7${ab}Qz", "my <no value> text", "stop://here", "100%ok%",
]  # fmt: skip
