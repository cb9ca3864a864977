# For Argo CD: kubectl -n argocd patch configmap argocd-cm --patch-file argocd-cm.yaml
# The script is health.lua, once a kind.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
  labels:
    app.kubernetes.io/name: argocd-cm
    app.kubernetes.io/part-of: argocd
data:
  resource.customizations.health.lldap-operator.lukidoescode.com_LldapUser: |
    -- Health of the four kinds of the lldap operator, for Argo CD.
    local health = { status = "Progressing", message = "the operator has not looked at it yet" }
    if obj.metadata.deletionTimestamp ~= nil then
      health.message = "it is being deleted"
    end
    if obj.status == nil or obj.status.conditions == nil then
      return health
    end
    for _, condition in ipairs(obj.status.conditions) do
      if condition.type == "Ready" then
        health.message = condition.reason .. ": " .. condition.message
        if condition.observedGeneration ~= obj.metadata.generation then
          health.message = "the operator has not looked at the last change yet"
        elseif condition.reason == "Paused" then
          health.status = "Suspended"
        elseif obj.metadata.deletionTimestamp == nil and condition.status == "True" then
          health.status = "Healthy"
        end
      end
    end
    for _, condition in ipairs(obj.status.conditions) do
      -- Not Degraded: the group may be part of the same sync.
      if condition.type == "GroupsReady" and health.status == "Healthy" then
        if condition.observedGeneration ~= obj.metadata.generation then
          health.status = "Progressing"
          health.message = "the operator has not looked at the last change of the groups yet"
        elseif condition.status ~= "True" then
          health.status = "Progressing"
          health.message = condition.reason .. ": " .. condition.message
        end
      end
      if condition.type == "Stalled" and condition.status == "True"
          and condition.observedGeneration == obj.metadata.generation then
        health.status = "Degraded"
      end
    end
    return health
  resource.customizations.health.lldap-operator.lukidoescode.com_LldapGroup: |
    -- Health of the four kinds of the lldap operator, for Argo CD.
    local health = { status = "Progressing", message = "the operator has not looked at it yet" }
    if obj.metadata.deletionTimestamp ~= nil then
      health.message = "it is being deleted"
    end
    if obj.status == nil or obj.status.conditions == nil then
      return health
    end
    for _, condition in ipairs(obj.status.conditions) do
      if condition.type == "Ready" then
        health.message = condition.reason .. ": " .. condition.message
        if condition.observedGeneration ~= obj.metadata.generation then
          health.message = "the operator has not looked at the last change yet"
        elseif condition.reason == "Paused" then
          health.status = "Suspended"
        elseif obj.metadata.deletionTimestamp == nil and condition.status == "True" then
          health.status = "Healthy"
        end
      end
    end
    for _, condition in ipairs(obj.status.conditions) do
      -- Not Degraded: the group may be part of the same sync.
      if condition.type == "GroupsReady" and health.status == "Healthy" then
        if condition.observedGeneration ~= obj.metadata.generation then
          health.status = "Progressing"
          health.message = "the operator has not looked at the last change of the groups yet"
        elseif condition.status ~= "True" then
          health.status = "Progressing"
          health.message = condition.reason .. ": " .. condition.message
        end
      end
      if condition.type == "Stalled" and condition.status == "True"
          and condition.observedGeneration == obj.metadata.generation then
        health.status = "Degraded"
      end
    end
    return health
  resource.customizations.health.lldap-operator.lukidoescode.com_LldapMembership: |
    -- Health of the four kinds of the lldap operator, for Argo CD.
    local health = { status = "Progressing", message = "the operator has not looked at it yet" }
    if obj.metadata.deletionTimestamp ~= nil then
      health.message = "it is being deleted"
    end
    if obj.status == nil or obj.status.conditions == nil then
      return health
    end
    for _, condition in ipairs(obj.status.conditions) do
      if condition.type == "Ready" then
        health.message = condition.reason .. ": " .. condition.message
        if condition.observedGeneration ~= obj.metadata.generation then
          health.message = "the operator has not looked at the last change yet"
        elseif condition.reason == "Paused" then
          health.status = "Suspended"
        elseif obj.metadata.deletionTimestamp == nil and condition.status == "True" then
          health.status = "Healthy"
        end
      end
    end
    for _, condition in ipairs(obj.status.conditions) do
      -- Not Degraded: the group may be part of the same sync.
      if condition.type == "GroupsReady" and health.status == "Healthy" then
        if condition.observedGeneration ~= obj.metadata.generation then
          health.status = "Progressing"
          health.message = "the operator has not looked at the last change of the groups yet"
        elseif condition.status ~= "True" then
          health.status = "Progressing"
          health.message = condition.reason .. ": " .. condition.message
        end
      end
      if condition.type == "Stalled" and condition.status == "True"
          and condition.observedGeneration == obj.metadata.generation then
        health.status = "Degraded"
      end
    end
    return health
  resource.customizations.health.lldap-operator.lukidoescode.com_LldapAttributeSchema: |
    -- Health of the four kinds of the lldap operator, for Argo CD.
    local health = { status = "Progressing", message = "the operator has not looked at it yet" }
    if obj.metadata.deletionTimestamp ~= nil then
      health.message = "it is being deleted"
    end
    if obj.status == nil or obj.status.conditions == nil then
      return health
    end
    for _, condition in ipairs(obj.status.conditions) do
      if condition.type == "Ready" then
        health.message = condition.reason .. ": " .. condition.message
        if condition.observedGeneration ~= obj.metadata.generation then
          health.message = "the operator has not looked at the last change yet"
        elseif condition.reason == "Paused" then
          health.status = "Suspended"
        elseif obj.metadata.deletionTimestamp == nil and condition.status == "True" then
          health.status = "Healthy"
        end
      end
    end
    for _, condition in ipairs(obj.status.conditions) do
      -- Not Degraded: the group may be part of the same sync.
      if condition.type == "GroupsReady" and health.status == "Healthy" then
        if condition.observedGeneration ~= obj.metadata.generation then
          health.status = "Progressing"
          health.message = "the operator has not looked at the last change of the groups yet"
        elseif condition.status ~= "True" then
          health.status = "Progressing"
          health.message = condition.reason .. ": " .. condition.message
        end
      end
      if condition.type == "Stalled" and condition.status == "True"
          and condition.observedGeneration == obj.metadata.generation then
        health.status = "Degraded"
      end
    end
    return health
