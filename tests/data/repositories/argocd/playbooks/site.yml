- hosts: all
  vars:
    port: {{ port }}
