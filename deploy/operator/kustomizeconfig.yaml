# Tells Kustomize which fields follow the name of the object in settings-name.yaml.
nameReference:
  - kind: SettingsName
    fieldSpecs:
      - kind: Deployment
        path: spec/template/spec/containers/envFrom/configMapRef/name
      - kind: Role
        path: rules/resourceNames
