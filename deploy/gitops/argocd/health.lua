-- Tells Argo CD the health of an LldapUser, LldapGroup, LldapMembership or LldapAttributeSchema.
local conditions = {}
if obj.status ~= nil and obj.status.conditions ~= nil then
  for _, condition in ipairs(obj.status.conditions) do
    conditions[condition.type] = condition
  end
end
local ready, groups, stalled = conditions.Ready, conditions.GroupsReady, conditions.Stalled

local function current(condition)
  return condition.observedGeneration == obj.metadata.generation
end
local function verdict(status, condition)
  return { status = status, message = condition.reason .. ": " .. condition.message }
end
local waiting = { status = "Progressing", message = "Waiting for the operator to reconcile the object" }

if ready == nil then
  return waiting
end
-- Check Paused and Pending before observedGeneration, because no operator is going to update it.
if ready.reason == "Paused" then
  return verdict("Suspended", ready)
end
if ready.reason == "Pending" then
  return verdict("Progressing", ready)
end
if not current(ready) then
  return waiting
end
-- An object in dry-run is Ready, although the operator has not applied its spec to lldap.
if ready.reason == "DryRun" then
  return verdict("Suspended", ready)
end
if stalled ~= nil and stalled.status == "True" and current(stalled) then
  return verdict("Degraded", ready)
end
-- The operator keeps trying, but somebody has to give one of the two accounts another address.
if ready.reason == "EmailConflict" then
  return verdict("Degraded", ready)
end
if ready.status ~= "True" or obj.metadata.deletionTimestamp ~= nil then
  return verdict("Progressing", ready)
end
if groups ~= nil and not current(groups) then
  return waiting
end
-- A missing group is not Degraded, because the same sync may still create it.
if groups ~= nil and groups.status ~= "True" then
  return verdict("Progressing", groups)
end
return verdict("Healthy", ready)
