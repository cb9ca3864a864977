apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: files.example.org
spec:
  group: example.org
  scope: Namespaced
  names: {kind: File, listKind: FileList, plural: files, singular: file}
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [content]
              properties:
                content: {type: string, maxLength: 65536}
                deletionPolicy: {type: string, enum: [Delete, Retain], default: Delete}
            status:
              type: object
              properties:
                phase: {type: string}
                observedGeneration: {type: integer}
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: {type: string}
                      status: {type: string}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer}
                      lastTransitionTime: {type: string}
